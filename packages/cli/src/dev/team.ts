/** The team that owns what `rollcall dev --import --start` lists, and its tokens. */
import { execFile } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { pause, RollcallClient, systemClock } from '@rollcall/client'
import { replaceFileSync } from '@rollcall/identity/node'
import { CommandError, EXIT } from '../program/failure.ts'
import { type Holder, tokenFileOf } from './files.ts'

const TEAM = 'dev'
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
    this.#created ??= this.#run(['create', TEAM])
    await this.#created
    const token = await this.#run(['token', TEAM, '--note', holder, '--scope', SCOPES[holder]])
    replaceFileSync(file, `${token}\n`, { mode: OWNER_ONLY })
    return token
  }

  async #run(words: readonly string[]): Promise<string> {
    const key = `mesh.cluster_key_file=${join(this.#dataDir, 'cluster.key')}`
    const args = [...process.argv.slice(1, 2), 'team', ...words, '--quiet', '--registry', this.#url, '--set', key]
    const env = { ...process.env, ROLLCALL_TOKEN: undefined, ROLLCALL_TOKEN_FILE: undefined }
    for (let tries = 1; ; tries++) {
      try {
        return (await promisify(execFile)(process.execPath, args, { env })).stdout.trim()
      } catch (cause) {
        const message = `cannot set up the team ${TEAM}: ${Reflect.get(Object(cause), 'stderr') || cause}`.trim()
        if (tries === TRIES_MAX || !message.includes('feature_unavailable'))
          throw new CommandError({ code: 'start_failed', exit: EXIT.failed, message, cause })
        await pause(systemClock, RETRY_MS)
      }
    }
  }
}

/** Only a copy lets the editor drop its servers: each start reads the imported files again. */
export const editorLines = (url: string, token: string, areCopies: boolean): string =>
  [
    areCopies
      ? '\nIn your editor, replace the imported servers with this line. It reaches all tools, so keep its token out of git:\n'
      : '\nAdd this to the MCP servers of your editor. It reaches all tools, so keep its token out of git:\n',
    `  "rollcall": ${JSON.stringify({ type: 'http', url: `${url}/mcp`, headers: { Authorization: `Bearer ${token}` } })}\n`,
    areCopies
      ? 'Keep the copy, which each start reads, and leave it out of git if it has secrets.\n'
      : 'Each start reads the imported file. If that is the file of the editor, import a copy, such as mcp.copy.json for mcp.json.\nKeep that copy out of git if it has secrets.\n',
  ].join('\n')
