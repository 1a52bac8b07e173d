import { once } from 'node:events'
import type { Server } from 'node:http'
import { followRenewals } from '@rollcall/http'
import type { RelayedAnswer } from '@rollcall/module'
import { type EntityId, type HostPort, type RelayAddress, type Result, relayRootOf } from '@rollcall/protocol'
import { NOT_CONNECTED } from '../tunnels/call.ts'
import type { OnRequest } from '../tunnels/peer-server.ts'
import type { Tunnels } from '../tunnels/tunnels.ts'
import { Entry } from './callers/entry.ts'
import { createListener } from './callers/listener.ts'
import { requestCard } from './card-request.ts'
import type { RelayInit } from './init.ts'
import { InstanceChoice } from './routing/instance-choice.ts'
import { type Locate, locator } from './routing/locator.ts'
import { logging } from './routing/logged.ts'
import { answeringEdges, remoteLocator } from './routing/remote-locator.ts'

/** Serves the callers of exposed agents, at an address of its own. Their requests go on through `Tunnels`. */
export class Relay {
  /** Answers edge nodes that ask where a request goes. Undefined on an edge node. */
  readonly onLocate: OnRequest | undefined
  readonly #init: RelayInit
  readonly #tunnels: Tunnels
  readonly #locate: Locate
  #listener: Server | undefined
  #endRenewals = (): void => undefined

  constructor(init: RelayInit, tunnels: Tunnels) {
    this.#init = init
    this.#tunnels = tunnels
    if (init.config.node.mode === 'edge') {
      this.#locate = remoteLocator(tunnels.senders, init.clock)
    } else {
      this.#locate = logging(init.recorder, locator(init, tunnels.directory, new InstanceChoice(init)))
      this.onLocate = answeringEdges(this.#locate)
    }
  }

  /** Rejects if the address is unavailable. */
  async listen(at: HostPort, address: RelayAddress): Promise<void> {
    const { tls, log } = this.#init
    const { calls, callers } = this.#tunnels
    const entry = new Entry({ ...this.#init, address }, { calls, locate: this.#locate, callers })
    this.#listener = createListener(this.#init, (exchange) => void entry.serve(exchange))
    await once(this.#listener.listen({ ...at, backlog: 4_096 }), 'listening')
    this.#listener.on('error', (error) => log.warn('relay cannot accept a connection', { error }))
    if (tls !== undefined) this.#endRenewals = followRenewals(this.#listener, tls)
    log.info(`relay started: ${address.url}`)
  }

  async requestCard(
    address: RelayAddress,
    agent: EntityId,
    path: string,
    signal: AbortSignal,
  ): Promise<Result<RelayedAnswer>> {
    const node = this.#tunnels.directory.nodeOf(agent)
    if (node === undefined) return NOT_CONNECTED
    return requestCard(this.#tunnels.calls, { agent, node, path, signal, root: relayRootOf(address, agent) })
  }

  /** Accepts no further connection. Running requests go on. */
  stopListening(): void {
    this.#listener?.close()
  }

  stop(): void {
    this.#endRenewals()
    this.#listener?.closeAllConnections()
  }
}
