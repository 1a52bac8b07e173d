/** Finds the health of containers. Docker's list has it in `Status`, but Podman tells it only for a single container. */
import type { JsonObject } from '@rollcall/protocol'
import { keysBelow, objectIn, PREFIX } from '../keys.ts'
import type { DockerEngine } from './engine.ts'

/** An event may get lost. */
const FRESH_MS = 10_000

/** Returns `healthy`, `unhealthy` or `starting`. Any other text means that the container has no check. */
export const healthOf = ({ Status: status, Health: health }: JsonObject): string | undefined => {
  const told = /\((?:health: )?(healthy|unhealthy|starting)\)/.exec(String(status))?.[1] ?? objectIn(health).Status
  return typeof told === 'string' ? told : undefined
}

interface Inspected {
  readonly status: string
  /** A container without a check never gets one. */
  readonly hasCheck: boolean
  freshUntilMs: number
}

export class Inspector {
  readonly #engine: DockerEngine
  readonly #warn: (problem: string) => void
  readonly #inspected = new Map<string, Inspected>()

  constructor(engine: DockerEngine, warn: (problem: string) => void) {
    this.#engine = engine
    this.#warn = warn
  }

  /** Podman has an event for each check of each container, so only those that it names are inspected again. */
  onEvents(text: string): void {
    const ids: readonly string[] = text.match(/\b[\da-f]{64}\b/g) ?? [...this.#inspected.keys()]
    for (const id of ids) {
      const known = this.#inspected.get(id)
      if (known !== undefined) known.freshUntilMs = 0
    }
  }

  /** Adds `Health` to the listed containers that lack it. If the engine does not tell, the last answer stays. */
  async completed(containers: readonly JsonObject[], signal: AbortSignal): Promise<readonly JsonObject[]> {
    const ids = new Set(containers.filter(lacksHealth).map(({ Id: id }) => String(id)))
    for (const id of this.#inspected.keys()) if (!ids.has(id)) this.#inspected.delete(id)
    try {
      for (const id of ids) await this.#inspect(id, signal)
    } catch (error) {
      signal.throwIfAborted()
      // The id in the path would make a new warning for each container.
      const reason = (error instanceof Error ? error.message : String(error)).replace(/^\/\S+/, 'it')
      this.#warn(
        `cannot inspect containers at ${this.#engine.host}: ${reason}; an unhealthy one may go on getting requests`,
      )
    }
    return containers.map((container) => {
      const status = this.#inspected.get(String(container.Id))?.status
      return status === undefined ? container : { ...container, Health: { Status: status } }
    })
  }

  async #inspect(id: string, signal: AbortSignal): Promise<void> {
    const known = this.#inspected.get(id) ?? { status: '', hasCheck: true, freshUntilMs: 0 }
    if (!known.hasCheck || performance.now() < known.freshUntilMs) return
    // An event that arrives before the answer must make that answer stale.
    known.freshUntilMs = performance.now() + FRESH_MS
    this.#inspected.set(id, known)
    const details = await this.#engine.inspect(id, signal)
    if (details === undefined) return
    const { Health: health, Healthcheck: ofPodman3 } = objectIn(details.State)
    const status = String(objectIn(health ?? ofPodman3).Status ?? '')
    const hasCheck = status !== '' || Boolean(objectIn(details.Config).Healthcheck)
    this.#inspected.set(id, { ...known, status, hasCheck })
  }
}

const lacksHealth = (container: JsonObject): boolean =>
  container.State === 'running' &&
  Object.keys(keysBelow(objectIn(container.Labels), PREFIX)).length > 0 &&
  healthOf(container) === undefined
