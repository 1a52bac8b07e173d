/** The team that owns what `rollcall dev --import --start` lists, and its tokens. */
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { pause, RollcallClient, systemClock } from '@rollcall/client'
import { replaceFileSync } from '@rollcall/identity/node'
import { CommandError, EXIT } from '../program/failure.ts'
import { type Holder, tokenFileOf } from './files.ts'

export const TEAM = 'dev'
const OWNER_ONLY = 0o600
/** Nodes that have just started report their features a moment later. */
const TRIES_MAX = 20
const RETRY_MS = 500

const SCOPES: Readonly<Record<Holder, string>> = { watcher: 'search,register', editor: 'search,call' }

export class DevTeam {
  readonly #dataDir: string
  readonly #url: string
  #created: Promise<string> | undefined

  constructor(dataDir: string, url: string) {
    this.#dataDir = dataDir
    this.#url = url
  }

  /** Keeps the token of an earlier run while it works, so that the entry in the editor stays valid. */
  async tokenOf(holder: Holder): Promise<string> {
    const file = tokenFileOf(this.#dataDir, holder)
    const saved = existsSync(file) ? readFileSync(file, 'utf8').trim() : ''
    const login = saved && (await new RollcallClient({ registries: [this.#url], token: saved }).read('/v1/login'))
    if (login && login.caller !== undefined) return saved
    this.#created ??= this.run(['team', 'create', TEAM])
    await this.#created
    const token = await this.run(['team', 'token', TEAM, '--note', holder, '--scope', SCOPES[holder]])
    replaceFileSync(file, `${token}\n`, { mode: OWNER_ONLY })
    return token
  }

  /** Runs a command with the cluster key. */
  async run(words: readonly string[]): Promise<string> {
    const key = `mesh.cluster_key_file=${join(this.#dataDir, 'cluster.key')}`
    const args = [...process.argv.slice(1, 2), ...words, '--quiet', '--registry', this.#url, '--set', key]
    const env = { ...process.env, ROLLCALL_TOKEN: undefined, ROLLCALL_TOKEN_FILE: undefined }
    for (let tries = 1; ; tries++) {
      try {
        return (await promisify(execFile)(process.execPath, args, { env })).stdout.trim()
      } catch (cause) {
        const message =
          `rollcall ${words.join(' ')} has failed: ${Reflect.get(Object(cause), 'stderr') || cause}`.trim()
        if (tries === TRIES_MAX || !message.includes('feature_unavailable'))
          throw new CommandError({ code: 'start_failed', exit: EXIT.failed, message, cause })
        await pause(systemClock, RETRY_MS)
      }
    }
  }
}
