import { rateLimited } from '@rollcall/http'
import { type Attempt, beforeSending, type EntityId, mayHaveRun, type NodeId, notRun, ok } from '@rollcall/protocol'
import type { RequestSender } from '@rollcall/tunnel'
import { ShortLivedMap } from '@rollcall/utils'
import type { CallsHost } from '../host.ts'
import { Call, type CallInit, type CallResult, NOT_CONNECTED } from './call.ts'
import { Quota } from './quota.ts'

const STOPPING = notRun('node_not_ready', 'the node is stopping; the request was not sent')

/** Where calls go on. */
export interface Senders {
  readonly self: NodeId
  toAgent(id: EntityId): RequestSender | undefined
  toNode(node: NodeId): RequestSender | undefined
}

export interface Dispatch extends Omit<CallInit, 'sender'> {
  readonly agent: EntityId
  /** The node at which its tunnel ends. */
  readonly node: NodeId
}

/** The open calls of this node. The quota of an agent counts here, where its tunnel ends, and so for the whole cluster. */
export class TunnelCalls {
  readonly #init: CallsHost
  readonly #senders: Senders
  readonly #agents: Quota
  readonly #open = new ShortLivedMap<number, Call>()
  #lastNumber = 0
  #isClosed = false

  constructor(init: CallsHost, senders: Senders) {
    this.#init = init
    this.#senders = senders
    this.#agents = new Quota('agent', init.config.relay, init)
  }

  get size(): number {
    return this.#open.size
  }

  /** True while a call runs that somebody would lose. */
  get hasCallers(): boolean {
    return [...this.#open.values()].some((call) => call.isAwaited)
  }

  /** Refuses further calls. */
  close(): void {
    this.#isClosed = true
  }

  /** Starts a call. After a failure, nothing was sent and the downstream is untouched. */
  start({ agent, node, downstream, headers, shares }: Dispatch, onDone?: (result: CallResult) => void): Attempt<Call> {
    const isLocal = node === this.#senders.self
    // After agent_offline, the entry node may try another instance.
    if (this.#isClosed) return isLocal ? NOT_CONNECTED : STOPPING
    const sender = isLocal ? this.#senders.toAgent(agent) : this.#senders.toNode(node)
    if (sender === undefined) return NOT_CONNECTED
    const openCallsMax = this.#init.config.relay.openCalls
    if (this.#open.size >= openCallsMax)
      return beforeSending(rateLimited(`the node has ${openCallsMax} open calls (relay.open_calls)`, 1))
    const own = isLocal ? this.#agents.enter(agent) : undefined
    if (own?.ok === false) return beforeSending(own)
    const call = new Call({ downstream, sender, headers, shares: own ? [...shares, own.value] : shares }, this.#init)
    const number = ++this.#lastNumber
    this.#open.set(number, call)
    call.start((result) => {
      this.#open.delete(number)
      own?.value.release()
      onDone?.(result)
    })
    return ok(call)
  }

  sweep(): void {
    const nowMs = this.#init.clock.monotonicMs()
    for (const call of this.#open.values()) call.failIfIdle(nowMs)
    this.#init.metrics.gauge('relay_open_calls', this.#open.size)
  }

  failAll(): void {
    for (const call of this.#open.values())
      call.fail(mayHaveRun('call_interrupted', 'the node stopped; the request may have run'))
  }
}
