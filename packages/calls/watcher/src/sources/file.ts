/**
 * Follows the file of a watcher. It polls the path, because notifications follow the inode: they miss editors that rename,
 * the symbolic links of Kubernetes, and network file systems.
 */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { pause, systemClock } from '@rollcall/client'
import { type Environment, UsageError } from '../input.ts'
import { keyOf, type Source, type SourceListener, type Target } from '../target.ts'
import { parseServices, readLargeText } from './services-file.ts'

const POLL_MS = 500
/** The first half of a file is often valid. A version that looks like one must stay this long. */
export const DOUBT_MS = 3_000

interface Version {
  readonly text: string
  readonly services: readonly Target[]
}

/** Half of such a text does not parse. */
const isJson = (text: string): boolean => text.trimStart().startsWith('{')

const byKey = (services: readonly Target[]): ReadonlyMap<string, readonly Target[]> => {
  const groups = new Map<string, Target[]>()
  for (const service of services) groups.set(keyOf(service), [...(groups.get(keyOf(service)) ?? []), service])
  return groups
}

/** Returns the services that two versions have alike. Both may have been cut in the last one. */
const confirmed = (earlier: Version, { text, services }: Version): readonly Target[] => {
  const before = byKey(earlier.services)
  const whole = isJson(text) ? services : services.slice(0, -1)
  return whole.filter((service) => before.get(keyOf(service))?.some((one) => isDeepStrictEqual(one, service)))
}

export class FileSource implements Source {
  readonly name: string
  readonly #path: string
  readonly #environment: Environment
  readonly #mayStart: boolean
  #stamp: string
  #services: readonly Target[]

  /** @throws UsageError if the file is missing or invalid. */
  constructor(path: string, environment: Environment, mayStart = false) {
    this.#mayStart = mayStart
    this.name = resolve(path)
    this.#path = path
    this.#environment = environment
    this.#stamp = stampOf(path)
    this.#services = this.#read().services
  }

  async follow(
    to: SourceListener,
    signal: AbortSignal,
    wait: (ms: number) => Promise<void> = (ms) => pause(systemClock, ms, signal),
  ): Promise<void> {
    const want = (services: readonly Target[]): void => {
      this.#services = services
      to.want(services)
    }
    want(this.#services)
    /** The last version, if it did not stay long enough. */
    let doubted: Version | undefined
    while (!signal.aborted) {
      await wait(POLL_MS)
      const stamp = stampOf(this.#path)
      const staysFor = async (ms: number): Promise<boolean> => {
        for (let leftMs = ms; ; leftMs -= POLL_MS) {
          await wait(Math.min(leftMs, POLL_MS))
          if (signal.aborted || stampOf(this.#path) !== stamp) return false
          if (leftMs <= POLL_MS) return true
        }
      }
      if (stamp === this.#stamp || !(await staysFor(POLL_MS))) continue
      try {
        const version = this.#read()
        const { text, services } = version
        const seemsWhole = (text.endsWith('\n') || isJson(text)) && this.#missingIn(services).length === 0
        // A file that never rests would otherwise never apply.
        const sure = seemsWhole || doubted === undefined ? [] : confirmed(doubted, version)
        if (sure.length > 0) want([...sure, ...this.#missingIn(sure)])
        doubted = version
        if (!(await staysFor(seemsWhole ? 0 : DOUBT_MS))) continue
        want(services)
      } catch (error) {
        if (!(error instanceof UsageError)) throw error
        to.warn(`${error.message}; nothing was changed`)
      }
      doubted = undefined
      this.#stamp = stamp
    }
  }

  #missingIn(services: readonly Target[]): readonly Target[] {
    const [before, after] = [byKey(this.#services), byKey(services)]
    return this.#services.filter((service) => {
      const [old = [], next = []] = [before.get(keyOf(service)), after.get(keyOf(service))]
      // Two teams may each have a service of one name, and a service may move to another team.
      return next.length < old.length && !next.some(({ team }) => team === service.team)
    })
  }

  #read(): Version {
    try {
      const text = readLargeText(this.#path)
      return { text, services: parseServices(text, this.#path, this.#environment, this.#mayStart) }
    } catch (error) {
      if (error instanceof UsageError || !(error instanceof Error)) throw error
      throw new UsageError(`cannot read ${this.#path}: ${error.message}`)
    }
  }
}

const stampOf = (path: string): string => {
  try {
    const stats = statSync(path)
    // A pipe can be read only once.
    return stats.isFile() ? [stats.dev, stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs].join() : 'no file'
  } catch (error) {
    return String(error)
  }
}
