/** The teams that own what `rollcall dev` makes callable, and their tokens. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pause, RollcallClient, reasonOf, systemClock } from '@rollcall/client'
import { clusterRemove, teamCreate, teamToken } from '@rollcall/cluster'
import { Connection, latestTokenIn } from '@rollcall/connection'
import { tokenTextOf, writeUserFile } from '@rollcall/identity/node'
import { serviceDisable, serviceRemove } from '@rollcall/services'
import { CommandError, EXIT, Terminal } from '@rollcall/terminal'
import { type Commands, makeProgram } from '../program/program.ts'
import { DEMO_HANDLE, OWNER_FILE } from './demo-service.ts'
import { type Holder, TEAM, tokenFileOf } from './files.ts'

/** Nodes that have just started report their features a moment later, and can be busy with each other. */
const TRIES_MAX = 20
const RETRY_MS = 500

/** They run in this process, because starting one for each would take seconds. */
const COMMANDS: Commands = {
  '': {
    team: { about: '', verbs: { create: teamCreate, token: teamToken } },
    service: { about: '', verbs: { disable: serviceDisable, remove: serviceRemove } },
    cluster: { about: '', verbs: { remove: clusterRemove } },
  },
}

export class DevTeam {
  readonly #dataDir: string
  readonly #url: string

  constructor(dataDir: string, url: string) {
    this.#dataDir = dataDir
    this.#url = url
  }

  /** Keeps the token of an earlier run while it works, so that the entry in the editor stays valid. */
  async tokenOf(holder: Holder): Promise<string> {
    const file = tokenFileOf(this.#dataDir, holder)
    const saved = existsSync(file) ? latestTokenIn(tokenTextOf(file), `token in ${file}`) : ''
    const login = saved && (await new RollcallClient({ registries: [this.#url], token: saved }).read('/v1/login'))
    if (login && login.caller !== undefined) return saved
    const team = holder === 'checkout' ? [DEMO_HANDLE, '--from-key', join(this.#dataDir, OWNER_FILE)] : [TEAM]
    const scope = holder === 'editor' ? 'search,call' : 'search,register'
    await this.run(['team', 'create', ...team])
    const token = await this.run(['team', 'token', ...team, '--note', holder, '--scope', scope])
    writeUserFile(file, `${token}\n`, { isSecret: true })
    return token
  }

  /** Runs a command with the cluster key, or with the token of a holder. */
  async run(words: readonly string[], holder?: Holder): Promise<string> {
    const credential = holder
      ? ['--token-file', tokenFileOf(this.#dataDir, holder)]
      : ['--set', `mesh.cluster_key_file=${join(this.#dataDir, 'cluster.key')}`]
    const environment = { ...process.env, ROLLCALL_TOKEN: undefined, ROLLCALL_TOKEN_FILE: undefined }
    for (let tries = 1; ; tries++) {
      const printed: (string | Uint8Array)[] = []
      const streams = {
        stdout: { write: (part: string | Uint8Array): number => printed.push(part) },
        stderr: { write: (): void => undefined },
        environment,
      }
      const program = makeProgram(
        COMMANDS,
        (options) => {
          const terminal = new Terminal(options, streams)
          return { terminal, connection: new Connection(options, terminal) }
        },
        () => undefined,
      )
      try {
        await program.parseAsync([...words, '--quiet', '--registry', this.#url, ...credential], { from: 'user' })
        return printed.join('').trim()
      } catch (cause) {
        const message = `rollcall ${words.join(' ')} has failed: ${reasonOf(cause)}`
        if (tries === TRIES_MAX || Object(cause).code !== 'overloaded')
          throw new CommandError({ code: 'start_failed', exit: EXIT.failed, message, cause })
        await pause(systemClock, RETRY_MS)
      }
    }
  }
}
