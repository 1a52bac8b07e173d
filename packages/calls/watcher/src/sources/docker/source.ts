/** Follows the containers of an engine. Events only say when to look: each change comes from a whole list. */
import { backoffMs, pause, systemClock } from '@rollcall/client'
import type { JsonObject } from '@rollcall/protocol'
import type { Environment } from '../../input.ts'
import { keyInPlace, type Source, type SourceListener, type Target } from '../../target.ts'
import { ServiceError } from '../service.ts'
import type { DockerEngine } from './engine.ts'
import { Inspector } from './health.ts'
import { serviceOfContainer, stableName } from './labels.ts'
import { Lives } from './lives.ts'

/** A stream can also break in silence. */
const LIST_MS = 15_000
const GATHER_MS = 200
/** Time for which the entry of a removed container waits for a replacement. */
export const GRACE_MS = 30_000
const RECONNECT = { baseMs: 500, capMs: 5_000 }

/** While the engine does not answer, the last targets stay. */
export const dockerSource = (engine: DockerEngine, environment: Environment): Source => ({
  name: 'docker',
  follow: (listener, signal) => follow(engine, new Containers(environment, listener.warn), listener, signal),
})

const follow = async (
  engine: DockerEngine,
  known: Containers,
  to: SourceListener,
  signal: AbortSignal,
): Promise<void> => {
  const inspector = new Inspector(engine, to.warn)
  for (let failures = 0; !signal.aborted; failures++) {
    const connection = new AbortController()
    let changed = new AbortController()
    const end = (): void => {
      connection.abort()
      changed.abort()
    }
    signal.addEventListener('abort', end)
    try {
      await engine.negotiate(connection.signal)
      // The engine replays few events, so the subscription precedes the list.
      const events = await engine.events(connection.signal)
      known.lives.onReconnect()
      events.on('data', (chunk) => {
        known.lives.onEvents(String(chunk), Date.now())
        inspector.onEvents(String(chunk))
        changed.abort()
      })
      events.on('error', end).on('close', end)
      while (!connection.signal.aborted) {
        changed = new AbortController()
        const containers = await inspector.completed(await engine.containers(connection.signal), connection.signal)
        to.want(known.update(containers, performance.now()), known.unreadable)
        failures = 0
        if (!known.lives.isStale(containers)) await pause(systemClock, LIST_MS, changed.signal)
        await pause(systemClock, GATHER_MS, connection.signal)
      }
      throw new Error('the stream of events ended')
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error)
      if (!signal.aborted) to.warn(`lost the watch of ${engine.host}: ${reason}; all entries stay`)
    } finally {
      end()
      signal.removeEventListener('abort', end)
    }
    await pause(systemClock, backoffMs(failures, Math.random(), RECONNECT), signal)
  }
}

interface Known {
  readonly service: Target
  readonly container: JsonObject
  readonly goneAtMs?: number
}

/** The services of the containers that exist or were just removed. */
export class Containers {
  /** Names of the containers whose labels are invalid. */
  unreadable: readonly string[] = []
  readonly lives: Lives = new Lives()
  readonly #environment: Environment
  readonly #report: (problem: string) => void
  readonly #known = new Map<string, Known>()

  constructor(environment: Environment, report: (problem: string) => void) {
    this.#environment = environment
    this.#report = report
  }

  update(containers: readonly JsonObject[], nowMs: number): readonly Target[] {
    const present = new Map<string, Known>()
    const invalid = new Set<string>()
    for (const container of containers) {
      try {
        const labeled = serviceOfContainer(container, this.#environment)
        if (labeled === undefined) continue
        const service = { ...labeled, ...this.lives.of(container, Date.now()) }
        // A container and its replacement exist side by side for a moment. The newer one comes first.
        const other = present.get(keyInPlace(service))?.service
        if (other === undefined || (other.down !== undefined && service.down === undefined))
          present.set(keyInPlace(service), { service, container })
      } catch (error) {
        if (!(error instanceof ServiceError)) throw error
        invalid.add(stableName(container))
        this.#report(`container ${stableName(container)}: ${error.message}`)
      }
    }
    for (const [key, { service, container, goneAtMs = nowMs }] of this.#known) {
      if (invalid.has(service.id)) continue
      const life = this.lives.of(container, Date.now(), true)
      // A crash stays one when its container is removed.
      const removed = service.end === 'crashed' ? service : { ...service, down: 'the container was removed', ...life }
      if (nowMs - goneAtMs >= GRACE_MS) this.#known.delete(key)
      else this.#known.set(key, { service: removed, container, goneAtMs })
    }
    this.unreadable = [...invalid]
    for (const [key, known] of present) this.#known.set(key, known)
    return [...this.#known.values()].map(({ service }) => service)
  }
}
