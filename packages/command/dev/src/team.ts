/** The teams that own what `rollcall dev` makes callable, and their tokens. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pause, RollcallClient, reasonOf, systemClock } from '@rollcall/client'
import { createTeam, createTeamToken, removeNode } from '@rollcall/cluster'
import { Connection, type DataOptions, latestTokenIn } from '@rollcall/connection'
import { tokenTextOf, writeUserFile } from '@rollcall/identity/node'
import type { Scope } from '@rollcall/protocol'
import { disableService, removeService } from '@rollcall/services'
import { CommandError, EXIT, Terminal } from '@rollcall/terminal'
import { DEMO_HANDLE, OWNER_FILE } from './demo-service.ts'
import { type Holder, TEAM, tokenFileOf } from './files.ts'

/** Nodes that have just started report their features a moment later, and can be busy with each other. */
const TRIES_MAX = 20
const RETRY_MS = 500

const NOWHERE = { write: (): void => undefined }

type Work<T> = (terminal: Terminal, connection: Connection) => Promise<T>

export class DevTeam {
  readonly #dataDir: string
  readonly #url: string
  readonly #withClusterKey: DataOptions

  constructor(dataDir: string, url: string) {
    this.#dataDir = dataDir
    this.#url = url
    this.#withClusterKey = { set: [`mesh.cluster_key_file=${join(dataDir, 'cluster.key')}`] }
  }

  /** Keeps the token of an earlier run while it works, so that the entry in the editor stays valid. */
  async tokenOf(holder: Holder): Promise<string> {
    const file = tokenFileOf(this.#dataDir, holder)
    const saved = existsSync(file) ? latestTokenIn(tokenTextOf(file), `token in ${file}`) : ''
    const login = saved && (await new RollcallClient({ registries: [this.#url], token: saved }).read('/v1/login'))
    if (login && login.caller !== undefined) return saved
    const name = holder === 'checkout' ? DEMO_HANDLE : TEAM
    const fromKey = holder === 'checkout' ? join(this.#dataDir, OWNER_FILE) : undefined
    const keys = { ...this.#withClusterKey, ...(fromKey && { fromKey }) }
    const scope: readonly Scope[] = holder === 'editor' ? ['search', 'call'] : ['search', 'register']
    const team = fromKey ? `${name} --from-key ${fromKey}` : name
    await this.#attempt(`team create ${team}`, (terminal, connection) => createTeam(terminal, connection, name, keys))
    const { token } = await this.#attempt(
      `team token ${team} --note ${holder} --scope ${scope.join(',')}`,
      (terminal, connection) => createTeamToken(terminal, connection, name, { ...keys, note: holder, scope }),
    )
    writeUserFile(file, `${token}\n`, { isSecret: true })
    return token
  }

  /** The service need not exist yet. */
  async disableService(target: string, reason: string): Promise<void> {
    await this.#attempt(
      `service disable ${target} --reason ${reason} --no-strict`,
      (terminal, connection) => disableService(terminal, connection, target, { reason }),
      'watcher',
    )
  }

  async removeService(name: string): Promise<void> {
    await this.#attempt(
      `service remove ${name}`,
      (terminal, connection) => removeService(terminal, connection, name),
      'watcher',
    )
  }

  /** Demands no confirmation, because the nodes that are left may be no majority. */
  async removeNode(id: string): Promise<void> {
    await this.#attempt(`cluster remove ${id} --no-strict`, (terminal, connection) =>
      removeNode(terminal, connection, id, this.#withClusterKey),
    )
  }

  /**
   * Does `work` silently, with the token of `holder` if one is named. The user's own token belongs to another cluster.
   * @param command the command that does the same, which an error names.
   */
  async #attempt<T>(command: string, work: Work<T>, holder?: Holder): Promise<T> {
    const environment = { ...process.env, ROLLCALL_TOKEN: undefined, ROLLCALL_TOKEN_FILE: undefined }
    const options = { registry: [this.#url], ...(holder && { tokenFile: tokenFileOf(this.#dataDir, holder) }) }
    for (let tries = 1; ; tries++) {
      const terminal = new Terminal({ quiet: true }, { stdout: NOWHERE, stderr: NOWHERE, environment })
      try {
        return await work(terminal, new Connection(options, terminal))
      } catch (cause) {
        const message = `rollcall ${command} has failed: ${reasonOf(cause)}`
        if (tries === TRIES_MAX || Object(cause).code !== 'overloaded')
          throw new CommandError({ code: 'start_failed', exit: EXIT.failed, message, cause })
        await pause(systemClock, RETRY_MS)
      }
    }
  }
}
