import type { IncomingMessage } from 'node:http'
import type { Duplex, Readable } from 'node:stream'
import type { Registry } from '@rollcall/core'
import { type Attempt, beforeSending, type EntityId, type Failure, fail, type NodeId } from '@rollcall/protocol'
import { HEADER, READ_AHEAD_BYTES, type Sender } from '@rollcall/tunnel'
import { NOT_CONNECTED } from './call.ts'
import { Directory } from './directory.ts'
import type { TunnelsInit } from './handshake.ts'
import { LocalTunnels } from './local-tunnels.ts'
import { sendOwn } from './own-request.ts'
import { PeerLinks } from './peer-links.ts'
import { type OnRequest, PeerServer } from './peer-server.ts'
import { Quota } from './quota.ts'
import { TunnelCalls } from './tunnel-calls.ts'

const SWEEP_MS = 250
/** Time in which a node that stops still takes calls, while its agents move. */
export const MOVE_MS = 3_000
/** Time for running calls. It leaves 10 s of the 30 s after which Kubernetes kills a pod. */
export const DRAIN_MS = 20_000
/** Time for other nodes to confirm what they were sent. */
const FLUSH_MS = 500
const STOP_POLL_MS = 20

export interface WatcherRequest {
  readonly path: string
  /** Whose quota it uses. */
  readonly caller: string
  readonly text: string
  readonly signal: AbortSignal
  readonly isEndless?: boolean
}

/** Carries requests into the tunnel of a watcher or an exposed agent, at whichever node of the cluster it ends. */
export class Tunnels {
  readonly directory = new Directory()
  readonly calls: TunnelCalls
  /** One caller has one quota, for its calls of tools and of exposed agents together. */
  readonly callers: Quota
  readonly #init: TunnelsInit
  readonly #registry: Registry
  readonly #local: LocalTunnels
  readonly #links: PeerLinks
  readonly #peerServer: PeerServer
  #cancelSweep = (): void => undefined
  #unsubscribe = (): void => undefined
  /** Most clusters have neither exposed agents nor teams, and then keep no sessions between their nodes. */
  #isNeeded: boolean
  #isStopping = false

  constructor(init: TunnelsInit) {
    this.#init = init
    this.#registry = init.registry
    const self = this.#registry.cluster.nodeId
    const local = new LocalTunnels(init, (id, openedMs) => this.#peerServer.announce(id, openedMs))
    const links = new PeerLinks(init, this.directory)
    const calls = new TunnelCalls(init, {
      self,
      toAgent: (id) => local.senderOf(id),
      toNode: (node) => links.senders.get(node),
    })
    this.#isNeeded = init.address !== undefined
    this.callers = new Quota('caller', init.config.relay, init)
    this.directory.add(self, local.times)
    this.#local = local
    this.#links = links
    this.calls = calls
    this.#peerServer = new PeerServer({ self, calls, tunnels: local.times })
  }

  /** The sessions to other nodes. */
  get senders(): ReadonlyMap<NodeId, Sender> {
    return this.#links.senders
  }

  /** @param onLocate undefined on an edge node, which cannot tell others where a relayed request goes. */
  async start(onLocate: OnRequest | undefined): Promise<void> {
    await this.#init.peers.accept(READ_AHEAD_BYTES, (stream, peer) => {
      if (this.#isStopping) return void stream.destroy()
      this.#peerServer.serve(stream, peer, onLocate)
      void this.#links.open(peer)
    })
    this.#unsubscribe = this.#registry.events.subscribe({
      listener: ({ type, entityId }) => {
        if (type === 'deregistered' && entityId !== undefined) this.#local.terminate(entityId)
      },
    })
    this.#sweep()
  }

  accept(request: IncomingMessage, socket: Duplex, head: Buffer, address: string): Failure | undefined {
    if (this.#isStopping) return fail('node_not_ready', 'the node is stopping')
    return this.#local.accept(request, socket, head, address)
  }

  has(tunnel: EntityId): boolean {
    return this.directory.nodeOf(tunnel) !== undefined
  }

  /** Sends the request once, and returns the body of the answer. */
  async send(tunnel: EntityId, { path, caller, text, signal, isEndless }: WatcherRequest): Promise<Attempt<Readable>> {
    const node = this.directory.nodeOf(tunnel)
    if (node === undefined) return NOT_CONNECTED
    const share = this.callers.enter(caller)
    if (!share.ok) return beforeSending(share)
    const headers = {
      ':method': 'POST',
      ':path': path,
      [HEADER.agent]: tunnel,
      ...(isEndless && { [HEADER.endless]: '1' }),
    }
    return sendOwn(this.calls, { agent: tunnel, node, headers, text, shares: [share.value], signal })
  }

  /** Asks the agents to move, and waits for them and for running calls. */
  async stop(): Promise<void> {
    this.#isStopping = true
    this.#local.move()
    if (this.calls.size > 0 || this.#local.times.size > 0) await this.#drain()
    // Tunnels need their pings until here.
    this.#cancelSweep()
    this.#unsubscribe()
    this.calls.failAll()
    this.#local.terminate()
    this.#links.stop()
    this.#peerServer.stop()
    // The answers about interrupted calls are written before the connections of their callers close.
    await new Promise(setImmediate)
  }

  async #drain(): Promise<void> {
    const startedMs = this.#init.clock.monotonicMs()
    // A watcher may know no other node. If it does, calls of its tools wait for the next tunnel.
    const canMove = (): boolean => this.#local.hasAgents && this.#links.senders.size > 0
    await this.#waitWhile(() => this.calls.size > 0 || canMove(), startedMs + MOVE_MS)
    for (const id of this.#local.times.keys()) this.#peerServer.announce(id, 0)
    await this.#flush()
    this.calls.close()
    if (this.calls.hasCallers)
      this.#init.log.info(`waiting for running calls, at most ${DRAIN_MS / 1000} s`, { calls: this.calls.size })
    await this.#waitWhile(() => this.calls.hasCallers, startedMs + DRAIN_MS)
    await this.#flush()
  }

  /** The end of a session would discard what is still under way, such as the rest of an answer. */
  #flush(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#init.clock.schedule(FLUSH_MS, resolve)
      void this.#peerServer.flush().then(cancel).then(resolve)
    })
  }

  async #waitWhile(isBusy: () => boolean, untilMs: number): Promise<void> {
    const { clock } = this.#init
    while (isBusy() && clock.monotonicMs() < untilMs)
      await new Promise<void>((resolve) => clock.schedule(STOP_POLL_MS, resolve))
  }

  #sweep(): void {
    this.#cancelSweep = this.#init.clock.schedule(SWEEP_MS, () => this.#sweep())
    this.#isNeeded ||= this.#registry.cluster.teams.list().length > 0
    if (!this.#isNeeded) return
    this.#links.sweep()
    this.calls.sweep()
    this.#local.sweep()
    // The heartbeats of the agents leave for the same reasons, such as a drain.
    if (this.#local.times.size > 0 && !this.#registry.cluster.readiness('sessions').ready) this.#local.move()
  }
}
