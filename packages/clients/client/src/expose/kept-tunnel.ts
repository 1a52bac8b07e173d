/** Keeps a tunnel open, at whichever node takes it. */
import type { DeveloperId, EntityId, Signer } from '@rollcall/protocol'
import { backoffMs } from '../backoff.ts'
import { pause, systemClock } from '../clock.ts'
import { type Token, textOfToken } from '../http/with-token.ts'
import { registryUrls } from '../registry-urls.ts'
import { Roster } from '../roster.ts'
import { TunnelConnection } from './tunnel-connection.ts'

export interface KeptTunnelInit {
  readonly registries: readonly string[]
  readonly id: EntityId
  readonly signer: Signer
  readonly token: Token | undefined
  /** Makes it the tunnel for calls of the tools of this team. */
  readonly team?: DeveloperId
  /**
   * It gets a stream and the headers of `node:http2`, or with `team` a `Duplex` and only the header `:path`. The declarations of
   * this package need no types of Node.js.
   */
  onRequest(stream: object, headers: object): void
  /** `url` stands for the exposed port at the relay of that node. */
  readonly onOpen?: (url: string, registry: string) => void
  readonly onProblem: (problem: string) => void
}

/** Every second without a tunnel refuses calls, so the first attempts follow quickly. */
const BACKOFF = { baseMs: 100, capMs: 10_000 }
/** A token that can change is read again this often. */
const TOKEN_MS = 5_000
/** Time for running calls after `stop`. */
const STOP_MS = 2_000

const NOT_SENT = '; yours goes only to the registries that you name, so name this one too'

export class KeptTunnel {
  readonly #init: KeptTunnelInit
  readonly #connections = new Set<TunnelConnection>()
  readonly #stop = new AbortController()
  readonly #running: Promise<void>

  /** Starts to connect. */
  constructor(init: KeptTunnelInit) {
    this.#init = init
    this.#running = this.#run()
  }

  /** Gives running calls two seconds, and closes the tunnel. */
  async stop(): Promise<void> {
    this.#stop.abort()
    const connections = [...this.#connections]
    for (const connection of connections) connection.retire(0)
    const timer = setTimeout(() => connections.map((connection) => connection.terminate()), STOP_MS)
    await Promise.all([this.#running, ...connections.map(({ closed }) => closed)])
    clearTimeout(timer)
  }

  async #run(): Promise<void> {
    const { registries, token: own, team, onOpen, onProblem } = this.#init
    const { signal } = this.#stop
    const roster = new Roster(registries)
    let failures = 0
    while (!signal.aborted) {
      const registry = roster.current
      // A token must not go to a URL that a node has announced.
      const isChosen = registryUrls(registries).includes(registry)
      const token =
        own && isChosen
          ? await textOfToken(own, registry).catch((error: unknown) => void onProblem(String(error)))
          : undefined
      if (signal.aborted) return
      const connection: TunnelConnection = new TunnelConnection({
        ...this.#init,
        registry,
        token,
        onNodes: (urls) => team === undefined && roster.learn(urls),
        onOpen: (url) => {
          failures = 0
          for (const older of this.#connections) if (older !== connection) older.retire()
          onOpen?.(url, registry)
        },
      })
      this.#connections.add(connection)
      void connection.closed.then(() => this.#connections.delete(connection))
      const reason = await this.#untilLeft(connection, token)
      if (signal.aborted) return
      if (reason === undefined) continue
      const withheld = own && !isChosen && reason.includes('token') ? NOT_SENT : ''
      if (failures < roster.urls.length) onProblem(`no tunnel at ${registry}: ${reason}${withheld}`)
      roster.advance()
      await pause(systemClock, backoffMs(Math.floor(failures++ / roster.urls.length), Math.random(), BACKOFF), signal)
    }
  }

  /** Returns why the node has to be left, or undefined for a new token: the tunnel would end with the old one, and cut its calls. */
  async #untilLeft(connection: TunnelConnection, used: string | undefined): Promise<string | undefined> {
    const { token } = this.#init
    if (typeof token !== 'function' || used === undefined) return connection.left
    let timer: NodeJS.Timeout | undefined
    const renewed = new Promise<undefined>((resolve) => {
      const compare = async (): Promise<void> => {
        if (((await textOfToken(token).catch(() => used)) ?? used) !== used) resolve(undefined)
      }
      timer = setInterval(() => void compare(), TOKEN_MS).unref()
    })
    return Promise.race([connection.left, renewed]).finally(() => clearInterval(timer))
  }
}
