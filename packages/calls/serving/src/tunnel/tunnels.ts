/** The tunnels through which nodes send calls to this watcher. Each team has its own, which ends with its token (R9). */
import type { IncomingHttpHeaders } from 'node:http2'
import type { Token } from '@rollcall/client'
import { systemClock } from '@rollcall/client'
import { KeptTunnel } from '@rollcall/client/node'
import { CALL_LIMITS, type DeveloperId, type EntityId, type Signer } from '@rollcall/protocol'
import type { ServedInstance } from '../instance.ts'
import type { SessionPool } from '../sessions/pool.ts'
import type { RequestStream } from './answer.ts'
import { serveRequest } from './requests.ts'

/** The entity that signs for a tunnel: the watcher, or an instance that reports on itself. */
export interface TunnelOwner {
  readonly id: EntityId
  readonly signer: Signer
  /** That of the team, in place of the watcher's. */
  readonly token: Token | undefined
}

interface TunnelsInit {
  readonly registries: () => readonly string[]
  readonly token: Token | undefined
  readonly warn: (problem: string) => void
}

/** A character takes at most three bytes. */
const REQUEST_BYTES_MAX = 3 * (CALL_LIMITS.argumentsBytesMax + 64 * 1024)

export class CallTunnels {
  readonly #init: TunnelsInit
  readonly #tunnels = new Map<DeveloperId, KeptTunnel>()
  /** By team and instance. */
  readonly #offers = new Map<string, ServedInstance>()

  constructor(init: TunnelsInit) {
    this.#init = init
  }

  get pools(): readonly SessionPool[] {
    return [...this.#offers.values()].map(({ sessions }) => sessions)
  }

  /** Passes the calls of an instance to `callee`. Returns the function that ends this. */
  offer(team: DeveloperId, instance: EntityId, owner: TunnelOwner, callee: ServedInstance): () => void {
    const key = `${team} ${instance}`
    this.#offers.set(key, callee)
    if (!this.#tunnels.has(team)) this.#tunnels.set(team, this.#open(team, owner))
    return () => this.#offers.get(key) === callee && this.#offers.delete(key)
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#tunnels.values()].map((tunnel) => tunnel.stop()))
  }

  #open(team: DeveloperId, owner: TunnelOwner): KeptTunnel {
    const { registries, token, warn } = this.#init
    return new KeptTunnel({
      ...owner,
      team,
      registries: registries(),
      token: owner.token ?? token,
      onProblem: (problem) => warn(`calls of tools have ${problem}`),
      onRequest: (stream: RequestStream, headers: IncomingHttpHeaders) =>
        onBody(stream, (text) => {
          const instanceOf = (id: string): ServedInstance | undefined => this.#offers.get(`${team} ${id}`)
          const request = { path: headers[':path'], text, stream }
          serveRequest(request, instanceOf, systemClock).catch((error: Error) => stream.destroy(error))
        }),
    })
  }
}

const onBody = (stream: RequestStream, take: (text: string) => void): void => {
  const chunks: Buffer[] = []
  let bytes = 0
  stream.on('data', (chunk: Buffer) => {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes > REQUEST_BYTES_MAX) stream.destroy(new Error('the call is too large'))
  })
  stream.once('end', () => take(Buffer.concat(chunks.splice(0), bytes).toString()))
}
