import { once } from 'node:events'
import type { IncomingMessage, Server } from 'node:http'
import type { Duplex, Readable } from 'node:stream'
import type { Registry } from '@rollcall/core'
import { followRenewals } from '@rollcall/http'
import type { RelayedAnswer } from '@rollcall/module'
import {
  type Attempt,
  beforeSending,
  type EntityId,
  type Failure,
  fail,
  type HostPort,
  type RelayAddress,
  type Result,
  relayRootOf,
} from '@rollcall/protocol'
import { HEADER, READ_AHEAD_BYTES } from '@rollcall/tunnel'
import type { RelayInit } from '../host.ts'
import { Quota } from './quota.ts'
import { Entry } from '../relay/callers/entry.ts'
import { createListener } from '../relay/callers/listener.ts'
import { NOT_CONNECTED } from './call.ts'
import { Calls } from './tunnel-calls.ts'
import { logging } from '../relay/routing/logged.ts'
import { sendOwn } from './own-request.ts'
import { requestCard } from '../relay/card-request.ts'
import { PeerLinks } from './peer-links.ts'
import { PeerServer } from './peer-server.ts'
import { remoteLocator } from '../relay/routing/remote-locator.ts'
import { Directory } from './directory.ts'
import { InstanceChoice } from '../relay/routing/instance-choice.ts'
import { type Locate, locator } from '../relay/routing/locator.ts'
import { Tunnels } from './local-tunnels.ts'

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

/** Connects the parts of the relay, and starts and stops them. */
export class Relay {
  readonly #init: RelayInit
  readonly #registry: Registry
  readonly #directory = new Directory()
  readonly #tunnels: Tunnels
  readonly #links: PeerLinks
  readonly #calls: Calls
  readonly #peerServer: PeerServer
  readonly #locate: Locate
  readonly #callers: Quota
  readonly #subscriptions: (() => void)[] = []
  #cancelSweep = (): void => undefined
  #listener: Server | undefined
  /** Most clusters have neither exposed agents nor teams, and then keep no sessions between their nodes. */
  #isNeeded = false
  #isStopping = false

  constructor(init: RelayInit) {
    this.#init = init
    this.#registry = init.registry
    const self = this.#registry.cluster.nodeId
    const tunnels = new Tunnels(init, (id, openedMs) => this.#peerServer.announce(id, openedMs))
    const links = new PeerLinks(init, this.#directory)
    const calls = new Calls(init, {
      self,
      toAgent: (id) => tunnels.senderOf(id),
      toNode: (node) => links.senders.get(node),
    })
    const locate =
      init.config.node.mode === 'edge'
        ? undefined
        : logging(init.recorder, locator(init, this.#directory, new InstanceChoice(init)))
    this.#locate = locate ?? remoteLocator(links.senders, init.clock)
    this.#callers = new Quota('caller', init.config.relay, init)
    this.#directory.add(self, tunnels.times)
    this.#tunnels = tunnels
    this.#links = links
    this.#calls = calls
    this.#peerServer = new PeerServer({
      self,
      calls,
      tunnels: tunnels.times,
      locate,
    })
  }

  /** Rejects if the address is unavailable. */
  async listen(at: HostPort, address: RelayAddress): Promise<void> {
    const { tls, log } = this.#init
    const entry = new Entry(
      { ...this.#init, address },
      { calls: this.#calls, locate: this.#locate, callers: this.#callers },
    )
    this.#listener = createListener(this.#init, (exchange) => void entry.serve(exchange))
    await once(this.#listener.listen({ ...at, backlog: 4_096 }), 'listening')
    this.#listener.on('error', (error) => log.warn('relay cannot accept a connection', { error }))
    if (tls !== undefined) this.#subscriptions.push(followRenewals(this.#listener, tls))
    this.#isNeeded = true
    log.info(`relay started: ${address.url}`)
  }

  async start(): Promise<void> {
    await this.#init.peers.accept(READ_AHEAD_BYTES, (stream, peer) => {
      if (this.#isStopping) return void stream.destroy()
      this.#peerServer.serve(stream, peer)
      void this.#links.open(peer)
    })
    this.#subscriptions.push(
      this.#registry.events.subscribe({
        listener: ({ type, entityId }) => {
          if (type === 'deregistered' && entityId !== undefined) this.#tunnels.terminate(entityId)
        },
      }),
    )
    this.#sweep()
  }

  acceptTunnel(request: IncomingMessage, socket: Duplex, head: Buffer, address: string): Failure | undefined {
    if (this.#isStopping) return fail('node_not_ready', 'the node is stopping')
    return this.#tunnels.accept(request, socket, head, address)
  }

  has(tunnel: EntityId): boolean {
    return this.#directory.nodeOf(tunnel) !== undefined
  }

  /** Sends the request once, and returns the body of the answer. */
  async send(tunnel: EntityId, { path, caller, text, signal, isEndless }: WatcherRequest): Promise<Attempt<Readable>> {
    const node = this.#directory.nodeOf(tunnel)
    if (node === undefined) return NOT_CONNECTED
    const share = this.#callers.enter(caller)
    if (!share.ok) return beforeSending(share)
    const headers = {
      ':method': 'POST',
      ':path': path,
      [HEADER.agent]: tunnel,
      ...(isEndless && { [HEADER.endless]: '1' }),
    }
    return sendOwn(this.#calls, { agent: tunnel, node, headers, text, shares: [share.value], signal })
  }

  async requestCard(
    address: RelayAddress,
    agent: EntityId,
    path: string,
    signal: AbortSignal,
  ): Promise<Result<RelayedAnswer>> {
    const node = this.#directory.nodeOf(agent)
    if (node === undefined) return NOT_CONNECTED
    return requestCard(this.#calls, { agent, node, path, signal, root: relayRootOf(address, agent) })
  }

  /** Asks the agents to move, and waits for them and for running calls. */
  async stop(): Promise<void> {
    this.#isStopping = true
    this.#listener?.close()
    this.#tunnels.move()
    if (this.#calls.size > 0 || this.#tunnels.times.size > 0) await this.#drain()
    // Tunnels need their pings until here.
    this.#cancelSweep()
    for (const end of this.#subscriptions) end()
    this.#calls.failAll()
    this.#tunnels.terminate()
    this.#links.stop()
    this.#peerServer.stop()
    // The answers about interrupted calls are written first.
    await new Promise(setImmediate)
    this.#listener?.closeAllConnections()
  }

  async #drain(): Promise<void> {
    const startedMs = this.#init.clock.monotonicMs()
    // A watcher may know no other node. If it does, calls of its tools wait for the next tunnel.
    const canMove = (): boolean => this.#tunnels.hasAgents && this.#links.senders.size > 0
    await this.#waitWhile(() => this.#calls.size > 0 || canMove(), startedMs + MOVE_MS)
    for (const id of this.#tunnels.times.keys()) this.#peerServer.announce(id, 0)
    await this.#flush()
    this.#calls.close()
    if (this.#calls.hasCallers)
      this.#init.log.info(`waiting for running calls, at most ${DRAIN_MS / 1000} s`, { calls: this.#calls.size })
    await this.#waitWhile(() => this.#calls.hasCallers, startedMs + DRAIN_MS)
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
    this.#calls.sweep()
    this.#tunnels.sweep()
    // The heartbeats of the agents leave for the same reasons, such as a drain.
    if (this.#tunnels.times.size > 0 && !this.#registry.cluster.readiness('sessions').ready) this.#tunnels.move()
  }
}
