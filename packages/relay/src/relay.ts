import { once } from 'node:events'
import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Registry } from '@rollcall/core'
import { followRenewals } from '@rollcall/http'
import type { RelayedAnswer, RelayPort } from '@rollcall/module'
import {
  type EntityId,
  type Failure,
  fail,
  type HostPort,
  type RelayAddress,
  type Result,
  relayRootOf,
} from '@rollcall/protocol'
import { READ_AHEAD_BYTES } from '@rollcall/tunnel'
import { Entry } from './callers/entry.ts'
import { createListener } from './callers/listener.ts'
import { NOT_CONNECTED } from './calls/call.ts'
import { Calls } from './calls/calls.ts'
import { requestCard } from './card-request.ts'
import type { RelayInit } from './init.ts'
import { PeerLinks } from './peers/peer-links.ts'
import { PeerServer } from './peers/peer-server.ts'
import { remoteLocator } from './peers/remote-locator.ts'
import { Directory } from './routing/directory.ts'
import { locator } from './routing/locator.ts'
import { Tunnels } from './tunnels/tunnels.ts'

const SWEEP_MS = 250
/** Time for agents to move and for calls to complete when the node stops. */
const STOP_MS = 3_000
const STOP_POLL_MS = 20

/** Connects the parts of the relay, and starts and stops them. */
export class Relay implements RelayPort {
  readonly address: RelayAddress
  readonly #init: RelayInit
  readonly #registry: Registry
  readonly #directory = new Directory()
  readonly #tunnels: Tunnels
  readonly #links: PeerLinks
  readonly #calls: Calls
  readonly #peerServer: PeerServer
  readonly #listener: Server
  readonly #subscriptions: (() => void)[] = []
  #cancelSweep = (): void => undefined
  #isStopping = false

  constructor(init: RelayInit) {
    this.address = init.address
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
    const locate = init.config.node.mode === 'edge' ? undefined : locator(init, this.#directory)
    const entry = new Entry(init, { calls, locate: locate ?? remoteLocator(links.senders, init.clock) })
    this.#directory.add(self, tunnels.times)
    this.#tunnels = tunnels
    this.#links = links
    this.#calls = calls
    this.#peerServer = new PeerServer({ self, calls, tunnels: tunnels.times, locate })
    this.#listener = createListener(init, (exchange) => void entry.serve(exchange))
  }

  /** Rejects if the address is unavailable. */
  async start(at: HostPort): Promise<void> {
    const { peers, tls, log } = this.#init
    await once(this.#listener.listen({ ...at, backlog: 4_096 }), 'listening')
    this.#listener.on('error', (error) => log.warn('relay cannot accept a connection', { error }))
    await peers.accept(READ_AHEAD_BYTES, (stream, peer) => {
      if (this.#isStopping) return void stream.destroy()
      this.#peerServer.serve(stream, peer)
      void this.#links.open(peer)
    })
    if (tls !== undefined) this.#subscriptions.push(followRenewals(this.#listener, tls))
    this.#subscriptions.push(
      this.#registry.events.subscribe({
        listener: ({ type, entityId }) => {
          if (type === 'deregistered' && entityId !== undefined) this.#tunnels.terminate(entityId)
        },
      }),
    )
    this.#sweep()
    log.info(`relay started: ${this.address.url}`)
  }

  acceptTunnel(request: IncomingMessage, socket: Duplex, head: Buffer, address: string): Failure | undefined {
    if (this.#isStopping) return fail('node_not_ready', 'the node is stopping')
    return this.#tunnels.accept(request, socket, head, address)
  }

  async requestCard(agent: EntityId, path: string, signal: AbortSignal): Promise<Result<RelayedAnswer>> {
    const node = this.#directory.nodeOf(agent)
    if (node === undefined) return NOT_CONNECTED
    return requestCard(this.#calls, { agent, node, path, signal, root: relayRootOf(this.address, agent) })
  }

  /** Asks the agents to move, and waits a moment for them and for open calls. */
  async stop(): Promise<void> {
    const { clock } = this.#init
    this.#isStopping = true
    this.#cancelSweep()
    this.#listener.close()
    this.#tunnels.move()
    const untilMs = clock.monotonicMs() + STOP_MS
    const canMove = (): boolean => this.#tunnels.times.size > 0 && this.#links.senders.size > 0
    while ((this.#calls.size > 0 || canMove()) && clock.monotonicMs() < untilMs)
      await new Promise<void>((resolve) => clock.schedule(STOP_POLL_MS, resolve))
    for (const end of this.#subscriptions) end()
    this.#calls.failAll()
    this.#tunnels.terminate()
    this.#links.stop()
    this.#peerServer.stop()
    // The answers about interrupted calls are written first.
    await new Promise(setImmediate)
    this.#listener.closeAllConnections()
  }

  #sweep(): void {
    this.#cancelSweep = this.#init.clock.schedule(SWEEP_MS, () => this.#sweep())
    this.#links.sweep()
    this.#calls.sweep()
    this.#tunnels.sweep()
    // The heartbeats of the agents leave for the same reasons, such as a drain.
    if (this.#tunnels.times.size > 0 && !this.#registry.cluster.readiness('sessions').ready) this.#tunnels.move()
  }
}
