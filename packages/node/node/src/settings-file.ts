/** Follows the settings file of a running node, so that its alert receivers change without a restart, and any other change is a problem. */
import { stat } from 'node:fs/promises'
import { isatty } from 'node:tty'
import { isDeepStrictEqual } from 'node:util'
import {
  type Config,
  type LoadedConfig,
  propertyName,
  RELOADED_SETTINGS,
  SETTINGS,
  type SettingKey,
  splitKey,
} from './config/index.ts'
import type { RunningNode } from './start.ts'

const POLL_MS = 1_000

type Node = Pick<RunningNode, 'log' | 'reconfigure' | 'registry'>
type Loaded = LoadedConfig & { readonly ok: true }

export class SettingsFile {
  readonly #node: Node
  readonly #atStart: Loaded
  readonly #load: () => LoadedConfig
  #applied: Config
  /** Versions of the file at the last check, and when it was last read. */
  #seen: string | undefined
  #read: string | undefined
  #isInvalid = false
  /** The changed settings that need a restart. */
  #waiting: readonly SettingKey[] = []
  /** For each changed setting that a variable or a flag overrides, the words that say so. */
  #overruled: readonly string[] = []

  constructor(node: Node, atStart: Loaded, load: () => LoadedConfig) {
    this.#node = node
    this.#atStart = atStart
    this.#load = load
    this.#applied = atStart.config
    const { cluster } = node.registry
    // Every reader sees problems, and the reason could quote a line of the file.
    cluster.watchFor('settings_invalid', () => (this.#isInvalid ? atStart.file : undefined))
    cluster.watchFor('settings_ignored', () => this.#overruled.join(' and ') || undefined)
    cluster.watchFor('restart_needed', () => this.#waiting.join(', ') || undefined)
  }

  /** Polls, because Kubernetes replaces a symbolic link, which `watch` does not follow. Returns a function that stops it. */
  poll(): () => Promise<void> {
    let checking: Promise<void> | undefined
    const timer = setInterval(() => {
      checking ??= this.check().finally(() => {
        checking = undefined
      })
    }, POLL_MS)
    const { file } = this.#atStart
    const onHangUp = (): void => this.#node.log.info('received SIGHUP; changes of the file count without it', { file })
    // Operators send it to make other programs reload. At a terminal, it means that the window was closed, and must end the node.
    if (file !== '' && ![0, 1, 2].some(isatty)) process.on('SIGHUP', onHangUp)
    return async () => {
      process.off('SIGHUP', onHangUp)
      clearInterval(timer)
      await checking
    }
  }

  /** Reads a file once it is the same at two checks, because the first half of a file can be valid too. */
  async check(): Promise<void> {
    const { file } = this.#atStart
    if (file === '') return
    // Loading reports why a file cannot be read.
    const [found] = await Promise.allSettled([stat(file)])
    const stats = found.status === 'fulfilled' ? found.value : undefined
    // A pipe can be read only once.
    if (stats?.isFile() === false) return
    const version = [stats?.ino, stats?.size, stats?.ctimeMs].join()
    const isSettled = version === this.#seen
    this.#seen = version
    if (!isSettled || version === this.#read) return
    this.#read = version
    try {
      await this.#reload(stats?.size === 0)
      this.#isInvalid = false
    } catch (error) {
      this.#isInvalid = true
      const reason = error instanceof Error ? error.message : String(error)
      this.#node.log.warn('settings not reloaded; keeping the previous ones', { file, reason })
    }
  }

  async #reload(isEmpty: boolean): Promise<void> {
    const { log } = this.#node
    const loaded = this.#load()
    if (!loaded.ok) throw new Error(loaded.problems.join(' '))
    const { config, file } = loaded
    const changed = changedKeys(this.#applied, config).filter((key) => RELOADED_SETTINGS.includes(key))
    if (changed.length > 0) {
      // `command > FILE` leaves the file empty while the command runs, and after it has failed.
      if (isEmpty) throw new Error('the file is empty; to remove all settings, leave a comment in it')
      await this.#node.reconfigure(config)
      this.#applied = config
      log.info(`settings reloaded: ${changed.join(', ')}`, { file })
    }
    this.#overruled = [...loaded.inFile]
      .filter(([key, raw]) => !isDeepStrictEqual(raw, this.#atStart.inFile.get(key)) && loaded.overridden.has(key))
      .map(([key]) => `${loaded.sources.get(key)} overrules ${key}`)
    this.#waiting = changedKeys(this.#atStart.config, config).filter((key) => !RELOADED_SETTINGS.includes(key))
    if (this.#waiting.length > 0) log.warn(`changed settings need a restart: ${this.#waiting.join(', ')}`, { file })
  }
}

type Sections = Readonly<Record<string, Readonly<Record<string, unknown>>>>

const changedKeys = (before: Sections, after: Sections): SettingKey[] =>
  SETTINGS.map(({ key }) => key).filter((key) => {
    const [section, name] = splitKey(key)
    return !isDeepStrictEqual(before[section]?.[propertyName(name)], after[section]?.[propertyName(name)])
  })
