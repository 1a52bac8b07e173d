/** The watcher of `rollcall dev --import`: gives it the imported servers, again after each change, and reports on them. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { RollcallClient, RollcallError } from '@rollcall/client'
import { lacksTools } from '@rollcall/editors/import'
import { serviceNameOf } from '@rollcall/protocol'
import type { Child } from './child.ts'
import { EditorReport, serviceOf } from './editor-report.ts'
import { TEAM, tokenFileOf } from './files.ts'
import type { FollowedImport } from './followed-import.ts'
import type { DevTeam } from './team.ts'
import type { NodeReport, Reported } from './view.ts'

interface ImportWatcherInit {
  readonly followed: FollowedImport
  readonly team: DevTeam
  readonly dataDir: string
  readonly url: string
  /** The servers run, and are callable. */
  readonly isCallable: boolean
  readonly print: (line: string) => void
}

const SERVICES_MAX = 1_000
const RETRY_MS = 30_000

export class ImportWatcher {
  readonly #init: ImportWatcherInit
  readonly #file: string
  #child: Child | undefined
  #report: EditorReport | undefined
  #importing: Promise<void> | undefined
  #importedMs = 0
  /** Has removed the services of the servers that this import lacks. */
  #tidied: unknown

  constructor(init: ImportWatcherInit) {
    this.#init = init
    this.#file = join(init.dataDir, 'imported.yaml')
  }

  /** True until the entries for the editor are printed. */
  get isWaiting(): boolean {
    return this.#report?.isWaiting === true
  }

  async start(spawn: (args: readonly string[], variables: NodeJS.ProcessEnv) => Child): Promise<Child> {
    const { followed, team, dataDir, url, isCallable } = this.#init
    // Only the team can change the entries of an earlier run with --start.
    const hasTeam = isCallable || existsSync(tokenFileOf(dataDir, 'watcher'))
    const token = hasTeam && { ROLLCALL_TOKEN: await team.tokenOf('watcher'), ROLLCALL_TOKEN_FILE: undefined }
    const editorToken = isCallable ? await team.tokenOf('editor') : undefined
    followed.writeTo(this.#file)
    const args = ['run', '--file', this.#file, '--watcher', 'dev', '--key', join(dataDir, 'watcher.key')]
    const startedAtMs = Date.now()
    const child = spawn(isCallable ? [...args, '--start'] : args, { ...followed.current.variables, ...token })
    this.#child = child
    if (editorToken !== undefined)
      this.#report = new EditorReport({
        url,
        token: editorToken,
        tokenFile: tokenFileOf(dataDir, 'editor'),
        watcherLog: child.logFile,
        startedAtMs,
      })
    return child
  }

  /** Call it about once a second. */
  async update(reports: readonly (NodeReport | undefined)[]): Promise<void> {
    const { followed, url, print } = this.#init
    // Reading the tools of a server can take minutes, in which the screen must go on.
    const entities = reports.flatMap((report) => [...(report?.entities.values() ?? [])])
    if (this.#importing === undefined && (followed.hasChanged || this.#hasRecovered(entities)))
      this.#importing = this.#importAgain().finally(() => {
        this.#importing = undefined
      })
    try {
      if (this.#tidied !== followed.current) await this.#removeLeftovers()
      if (this.#report === undefined) return
      const client = new RollcallClient({ registries: [url], deadlineMs: 1_000 })
      const { services } = await client.services({ developer: TEAM, limit: SERVICES_MAX })
      for (const line of this.#report.linesFor(followed.current, { services, entities })) print(line)
    } catch (error) {
      // The last line of the screen says that the node does not answer.
      if (!(error instanceof RollcallError)) throw error
    }
  }

  /** The watcher deregisters the instance of a server that has left the file, but its service would stay in the list. */
  async #removeLeftovers(): Promise<void> {
    const { followed, team, dataDir, url } = this.#init
    const { current } = followed
    const wanted = current.servers.map(({ draft }) => serviceOf(draft))
    const gone = followed.everListed.map((name) => serviceNameOf(TEAM, name)).filter((name) => !wanted.includes(name))
    if (gone.length > 0 && existsSync(tokenFileOf(dataDir, 'watcher'))) {
      const client = new RollcallClient({ registries: [url], deadlineMs: 1_000 })
      const { services } = await client.services({ developer: TEAM, limit: SERVICES_MAX })
      const left = services.filter(({ name }) => gone.includes(name))
      const empty = left.filter(({ counts }) => counts.total + counts.stopped === 0)
      await Promise.allSettled(empty.map(({ name }) => team.removeService(`${TEAM}/${name}`)))
      if (left.length > 0) return
    }
    this.#tidied = current
  }

  /** Returns true if a restricted server that did not tell its tools now does. */
  #hasRecovered(entities: readonly Reported[]): boolean {
    if (!this.#init.isCallable || Date.now() < this.#importedMs + RETRY_MS) return false
    const waiting = this.#init.followed.current.servers
      .filter(({ draft }) => lacksTools(draft))
      .map(({ draft }) => serviceOf(draft))
    return entities.some(({ name, isHealthy, hasTools }) => isHealthy && hasTools && waiting.includes(name))
  }

  async #importAgain(): Promise<void> {
    const { followed, print } = this.#init
    const before = followed.current
    this.#importedMs = Date.now()
    try {
      for (const line of await followed.read()) print(line)
    } catch (error) {
      // Whatever is wrong with an edit, the cluster goes on.
      return print(`${error instanceof Error ? error.message : error}; nothing was changed`)
    }
    const { text, variables } = followed.current
    if (JSON.stringify([text, variables]) === JSON.stringify([before.text, before.variables])) return
    // No file gets the secrets, and a restart of the watcher would end all sessions.
    await this.#child?.send({ variables })
    followed.writeTo(this.#file)
    print('the imported servers have changed, and the watcher follows')
  }
}
