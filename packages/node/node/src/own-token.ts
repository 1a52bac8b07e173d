/**
 * The token with which the owner of this node's files searches, calls and registers here (P12). Each start makes a new one,
 * so it is worth nothing to a program that takes over the port while the node is down, or in a copy of the folder.
 */
import { hash, randomBytes } from 'node:crypto'
import { holder, type Log, type Principal } from '@rollcall/core'
import type { TokenSource } from '@rollcall/http'
import { pointToNodeToken, saveNodeToken } from '@rollcall/identity/node'
import { formatHostPort, type HostPort, isUnspecified, type NodeId, ok, type Result } from '@rollcall/protocol'
import { NODE_TOKEN_PREFIX } from './admin-tokens.ts'
import type { ClosingStack } from './closing-stack.ts'
import type { Config } from './config/settings.ts'

const TOKEN_BYTES = 32
const ID_CHARS = 8

interface OwnTokenInit {
  readonly config: Config
  readonly nodeId: NodeId
  readonly log: Log
  readonly stack: ClosingStack
}

export class OwnToken implements TokenSource {
  readonly #init: OwnTokenInit
  readonly #token = NODE_TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url')
  readonly #sha256 = hash('sha256', this.#token)
  readonly #holder: Result<Principal>
  #origins: readonly string[] = []

  constructor(init: OwnTokenInit) {
    this.#init = init
    const subject = `token:node-${init.nodeId.slice(-ID_CHARS)}`
    const note = `the machine of ${init.config.node.name}`
    this.#holder = ok(holder({ subject, note, scopes: ['search', 'register', 'call'], teams: [], isLocal: true }))
  }

  check(token: string): Result<Principal> | undefined {
    return token.startsWith(NODE_TOKEN_PREFIX) && hash('sha256', token) === this.#sha256 ? this.#holder : undefined
  }

  /** Call it before the API listens, so that no command sends the token of the last start. */
  save(api: { readonly at: HostPort; readonly url: string }, relayUrl: string | undefined): void {
    const { config, log, stack } = this.#init
    const hasTls = config.http.tlsKeyFile !== ''
    const host = isUnspecified(api.at.host) ? '127.0.0.1' : api.at.host
    const urls = [
      `${hasTls ? 'https' : 'http'}://${formatHostPort({ ...api.at, host })}`,
      // A certificate rarely names the listen address. Without one, a public URL may be that of a load balancer.
      ...(hasTls ? [api.url] : []),
      ...(relayUrl !== undefined && config.relay.publicUrl === '' ? [relayUrl] : []),
    ]
    this.#origins = [...new Set(urls.flatMap((url) => URL.parse(url)?.origin ?? []))]
    try {
      stack.push('own token', saveNodeToken(config.node.dataDir, { token: this.#token, origins: this.#origins }))
    } catch (error) {
      // A node with a full disk still serves reads.
      log.warn('own token not saved; commands on this machine need another token', { error })
    }
  }

  /** Call it once the API listens: a node whose port is taken must not lead commands away from the one that has it. */
  announce(home: string): void {
    const { config, log, stack } = this.#init
    try {
      stack.push('pointer to the own token', pointToNodeToken(home, config.node.dataDir, this.#origins))
    } catch (error) {
      // Containers and services have no home to write to. Commands there find the data directory by the settings.
      log.debug('pointer to the own token not saved', { error })
    }
  }
}
