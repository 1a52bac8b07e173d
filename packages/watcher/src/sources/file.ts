/**
 * Follows the file of a watcher. It polls the path, because notifications follow the inode: they miss editors that rename,
 * the symbolic links of Kubernetes, and network file systems.
 */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { pause, systemClock } from '@rollcall/client'
import { type Environment, UsageError } from '../input.ts'
import { keyOf, type Source, type SourceListener, type Target } from '../target.ts'
import { parseServices, readLargeText } from './services-file.ts'

const POLL_MS = 500
/** The first half of a file is often valid. A version that looks like one must stay this long. */
const DOUBT_MS = 3_000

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
    to.want(this.#services)
    while (!signal.aborted) {
      await wait(POLL_MS)
      const stamp = stampOf(this.#path)
      const staysFor = async (ms: number): Promise<boolean> => {
        await wait(ms)
        return !signal.aborted && stampOf(this.#path) === stamp
      }
      if (stamp === this.#stamp || !(await staysFor(POLL_MS))) continue
      try {
        const { services, endsLine } = this.#read()
        const keys = new Set(services.map(keyOf))
        const seemsWhole =
          endsLine &&
          services.length >= this.#services.length &&
          this.#services.every((service) => keys.has(keyOf(service)))
        if (!(await staysFor(seemsWhole ? 0 : DOUBT_MS))) continue
        this.#services = services
        to.want(services)
      } catch (error) {
        if (!(error instanceof UsageError)) throw error
        to.warn(`${error.message}; nothing was changed`)
      }
      this.#stamp = stamp
    }
  }

  #read(): { readonly services: readonly Target[]; readonly endsLine: boolean } {
    try {
      const text = readLargeText(this.#path)
      return {
        services: parseServices(text, this.#path, this.#environment, this.#mayStart),
        endsLine: text.endsWith('\n'),
      }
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
