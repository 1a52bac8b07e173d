/**
 * Makes a local HTTP server reachable through the relay of every node, over an outgoing connection.
 *
 * @example
 * const tunnel = await Tunnel.prepare({ registries, signer, expose: 5000 })
 * await client.ensure({ name: 'weather', ...tunnel.fields })
 * tunnel.start()
 */

import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { type EntityId, type EntityType, entityIdOf, relayRootOf, type Signer } from '@rollcall/protocol'
import type { EntityFields } from '../answers.ts'
import { backoffMs } from '../backoff.ts'
import { CallHealth } from '../call-health.ts'
import { type CallOptions, type ClientOptions, RollcallClient } from '../client.ts'
import { pause, systemClock } from '../clock.ts'
import { RollcallError } from '../errors.ts'
import { registryUrls } from '../registry-urls.ts'
import { Roster } from '../roster.ts'
import { type ExposedPort, parseExposed, resolveAllowed } from './exposed-port.ts'
import { KeptTunnel } from './kept-tunnel.ts'
import { LocalServer } from './local-server.ts'

export interface ExposeOptions {
  /** Port of the local server, optionally with a host and the only path that callers reach: `5000`, `'5000/mcp'`, `'app:5000'`. */
  readonly expose: number | string
  /** Who may call: `callers` (default) for tokens with the scope `call`, handles or ids of teams, or `anyone`. */
  readonly allow?: readonly string[] | undefined
}

export interface TunnelOptions extends ExposeOptions, CallOptions, Omit<ClientOptions, 'signer'> {
  readonly signer: Signer
  readonly type?: EntityType
  /** Receives one line per important event. */
  readonly log?: (line: string) => void
}

export class Tunnel {
  /** What the relayed requests say about the local server. `rollcall run` writes it into the record. */
  readonly health: CallHealth = new CallHealth(systemClock)
  readonly #options: TunnelOptions
  readonly #client: RollcallClient
  readonly #id: EntityId
  readonly #exposed: ExposedPort
  readonly #allow: readonly string[]
  readonly #local: LocalServer
  readonly #stop = new AbortController()
  #url: string
  #published: Promise<void> = Promise.resolve()
  #kept: KeptTunnel | undefined

  /**
   * Asks a node for the address of its relay. @throws RangeError for an invalid option; RollcallError `not_found`
   * if no registry has a relay, or `unreachable`.
   */
  static async prepare(options: TunnelOptions): Promise<Tunnel> {
    const exposed = parseExposed(options.expose)
    const id = entityIdOf(options.type ?? 'agent', options.signer.publicKey)
    const { client, url, domain } = await findRelay(options)
    const allow = await resolveAllowed(options.allow ?? [], (path) => client.read(path, options))
    return new Tunnel(options, { client, id, exposed, allow, url: relayRootOf({ url, domain }, id) })
  }

  private constructor(
    options: TunnelOptions,
    found: { client: RollcallClient; id: EntityId; exposed: ExposedPort; allow: readonly string[]; url: string },
  ) {
    this.#options = options
    this.#client = found.client
    this.#id = found.id
    this.#exposed = found.exposed
    this.#allow = found.allow
    this.#url = found.url
    this.#local = new LocalServer(found.exposed, found.allow, this.health)
  }

  /** The relayed address of the exposed port, without a final slash. It changes if the tunnel moves to another relay. */
  get url(): string {
    return this.#url
  }

  /** Fields that the record of the entity needs. */
  get fields(): Required<Pick<EntityFields, 'entity_url' | 'relay_allow'>> {
    return { entity_url: this.#url + this.#exposed.path, relay_allow: this.#allow }
  }

  /** Connects, and reconnects at any node until stopped. Call it after the registration. */
  start(): void {
    const { signer, registries, token, log } = this.#options
    if (this.#stop.signal.aborted) return
    this.#kept ??= new KeptTunnel({
      registries: [this.#client.registry, ...registries],
      id: this.#id,
      signer,
      token,
      onRequest: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => this.#local.serve(stream, headers),
      onProblem: (problem) => log?.(`[relay] ${problem}`),
      onOpen: (url, registry) => {
        log?.(`[relay] calls to ${url}/ go to ${this.#exposed.origin}`)
        this.#published = this.#published.then(() => this.#publish(url, registry))
      },
    })
  }

  /** Gives running calls two seconds, and closes the tunnel. */
  async stop(): Promise<void> {
    this.#stop.abort()
    await Promise.all([this.#kept?.stop(), this.#published])
    this.#local.close()
  }

  /** A token must not go to a URL that a node has announced. */
  #isChosen(registry: string): boolean {
    return registryUrls(this.#options.registries).includes(registry)
  }

  /** Keeps the record pointing at a relay that is up, where nodes have different addresses. */
  async #publish(url: string, registry: string): Promise<void> {
    if (url === this.#url) return
    const { signal } = this.#stop
    const { token, ...options } = this.#options
    const registries = [registry, ...options.registries]
    const client = new RollcallClient({ ...options, registries, ...(token && this.#isChosen(registry) && { token }) })
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        await client.update(this.#id, { entity_url: url + this.#exposed.path }, { signal })
        this.#url = url
        return
      } catch (error) {
        if (!signal.aborted) this.#options.log?.(`[relay] the record keeps its former address: ${String(error)}`)
        if (!(error instanceof RollcallError && error.retryable)) return
        await pause(systemClock, Math.max(backoffMs(failures, Math.random()), error.retryAfterMs ?? 0), signal)
      }
    }
  }
}

/** Not every node needs to have a relay. */
const findRelay = async (options: TunnelOptions): Promise<{ client: RollcallClient; url: string; domain: string }> => {
  const { urls } = new Roster(options.registries)
  let unreachable: unknown
  for (const registry of urls) {
    const client = new RollcallClient({ ...options, registries: [registry] })
    try {
      const { url, domain } = await client.read('/v1/relay', options)
      if (typeof url === 'string' && typeof domain === 'string') return { client, url, domain }
    } catch (error) {
      if (!(error instanceof RollcallError)) throw error
      if (error.retryable) unreachable = error
    }
  }
  throw unreachable ?? new RollcallError('not_found', `${urls.join(', ')} has no relay; set relay.listen on the nodes`)
}
