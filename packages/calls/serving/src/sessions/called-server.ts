/** Opens sessions at the server of an entry, with the address or the command of its owner. A caller chooses neither. */
import { randomInt } from 'node:crypto'
import { statSync } from 'node:fs'
import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Clock, EndpointFault, type McpDialect } from '@rollcall/client'
import type { JsonObject } from '@rollcall/protocol'
import type { Identity } from '@rollcall/upstream'
import {
  type Channel,
  Fetcher,
  type FetcherOptions,
  following,
  HttpChannel,
  isToolsChange,
  McpClient,
  PipeChannel,
  type Pod,
  ssePipe,
  TIMEOUT_MS,
  untilAborted,
} from '@rollcall/upstream'
import { AgentChannel } from '../agents/agent-channel.ts'
import type { CalledAgent } from '../agents/called-agent.ts'
import { ApiChannel } from '../channels/api-channel.ts'
import type { Access } from '../logins/access.ts'
import type { Credential } from '../logins/credential.ts'
import type { Api, ServedTarget } from '../types.ts'
import type { LocalServer } from './local-server.ts'

/** What one caller holds at the server. */
export interface Link {
  readonly channel: Channel
  /** Present if the watcher has done the greeting, and not the caller's client. */
  readonly client?: McpClient | undefined
  /** Resolves when nothing of this caller is left at the server. Never rejects. */
  release(): Promise<void>
  /** Keeps further callers out of a shared session that no longer works. */
  forget?(): void
}

export type OpenLink = (signal: AbortSignal) => Promise<Link>

/** Whether the server at the address is still the one that the watcher knows. */
export interface ServerIdentity {
  onGreeting(name: string): void
  /** Present while a reading decides. Resolves with the cause if it is another server. */
  readonly doubt: Promise<string | undefined> | undefined
}

export interface CalledServerInit extends Pick<FetcherOptions, 'transport'> {
  readonly clock: Clock
  /** Names this run of the watcher or instance. A node that remembers another name knows of a session that is lost. */
  readonly holder: string
  readonly target: ServedTarget
  pods(): readonly Pod[]
  readonly local: LocalServer | undefined
  readonly agent: CalledAgent | undefined
  /** Of a target with an OpenAPI document, once that has been read. */
  api(): Api | undefined
  /** For the session that all callers share. */
  common(): Access | undefined
  dialect(): McpDialect | undefined
  /** A server over Streamable HTTP may announce a change for all callers only in the session that has caused it. */
  onToolsChanged(): void
  readonly known: ServerIdentity
}

/** Whose session it is, and what the server gets for them. */
export interface Visitor {
  readonly caller: string
  readonly identity?: Identity | undefined
}

interface Common {
  readonly session: Promise<McpClient>
  readonly credential: Credential | undefined
  users: number
}

/** The caller of a shared session. */
const EVERYBODY = ''

export class CalledServer {
  readonly holder: string
  readonly target: ServedTarget
  readonly local: LocalServer | undefined
  readonly agent: CalledAgent | undefined
  readonly clock: Clock
  readonly #init: CalledServerInit
  readonly #stop = new AbortController()
  /** The session of a shared server over HTTP. */
  #common: Common | undefined

  constructor(init: CalledServerInit) {
    this.#init = init
    this.target = init.target
    this.holder = init.holder
    this.clock = init.clock
    this.local = init.local
    this.agent = init.agent
  }

  get timeoutMs(): number {
    return this.target.timeoutMs ?? TIMEOUT_MS
  }

  /** As of now. A changed document makes a new one. */
  get api(): Api | undefined {
    return this.#init.api()
  }

  get isPipe(): boolean {
    return this.local !== undefined || this.#init.dialect() === 'sse'
  }

  /** Makes the watcher read the tools again. A local server tells its own reader. */
  onToolsChanged(): void {
    if (this.local === undefined) this.#init.onToolsChanged()
  }

  /** Takes what a server over HTTP has said about itself at the start of a session. */
  onGreeting({ name }: JsonObject): void {
    const speaksMcp = this.agent === undefined && this.target.openapi === undefined
    if (speaksMcp && typeof name === 'string') this.#init.known.onGreeting(name)
  }

  get doubt(): ServerIdentity['doubt'] {
    return this.#init.known.doubt
  }

  /** For a client that greets the server itself. @throws Error */
  async connect(caller: Visitor): Promise<Link> {
    const channel = await this.#channel(caller)
    return { channel, release: () => channel.close() }
  }

  /** For a caller whose greeting the watcher does. @throws Error */
  async open(caller: Visitor, prefersStateless: boolean, signal: AbortSignal): Promise<Link> {
    if (this.target.isShared === true) return this.#join(signal)
    const client = await this.#greeted(caller, prefersStateless, signal)
    return { channel: client.channel, client, release: () => client.channel.close() }
  }

  /** For a target with an OpenAPI document. */
  apiChannel(identity: Identity | undefined): ApiChannel {
    const fetcher = this.#fetcher({ identity, follows: 'nothing' })
    return new ApiChannel({ target: this.target, fetcher, identity, api: this.#init.api })
  }

  stop(): void {
    this.#stop.abort(new EndpointFault('is stopping'))
  }

  async #channel({ caller, identity }: Visitor): Promise<Channel> {
    if (this.agent !== undefined) return new AgentChannel(this.agent.as(identity), caller)
    if (this.local !== undefined) return this.local.connect(identity)
    if (this.target.openapi !== undefined) return this.apiChannel(identity)
    const pods = this.#init.pods()
    // A Service of Kubernetes sends each connection to another pod, and only one of them knows the session.
    const pod = this.#init.dialect() === 'stateless' ? undefined : pods[randomInt(Math.max(1, pods.length))]
    const fetcher = this.#fetcher({ identity, pod })
    if (this.isPipe) return new PipeChannel((listener) => ssePipe(fetcher, listener))
    return new HttpChannel(fetcher, undefined, (message) => isToolsChange(message) && this.onToolsChanged())
  }

  #fetcher(options: FetcherOptions): Fetcher {
    const { address = '', headers, internalHost } = this.target
    return new Fetcher(address, { headers, internalHost, transport: this.#init.transport, ...options })
  }

  #greeted(caller: Visitor, prefersStateless: boolean, stop: AbortSignal): Promise<McpClient> {
    return following([stop], async (ending) => {
      const { signal } = ending
      const late = (): void => ending.abort(new EndpointFault(`did not answer within ${this.timeoutMs / 1_000} s`))
      const cancel = this.local?.limitStart(ending) ?? this.clock.schedule(this.timeoutMs, late)
      try {
        const { identity } = caller
        if (this.local)
          return await this.local.open({ prefersStateless, roots: ownRoots(this.target), identity, signal })
        const first = this.#init.dialect() === 'stateless' ? 'discover' : 'initialize'
        const client = await McpClient.open(await this.#channel(caller), { first, signal, clock: this.clock })
        this.onGreeting(client.greeting.info)
        client.listen()
        return client
      } finally {
        cancel()
      }
    })
  }

  async #join(signal: AbortSignal): Promise<Link> {
    if (this.local !== undefined) {
      const client = await this.local.shared(signal)
      return { channel: client.channel, client, release: async () => undefined }
    }
    const identity = this.#init.common()
    if (this.#common?.credential !== identity?.credential) this.#common = undefined
    this.#common ??= {
      credential: identity?.credential,
      session: this.#greeted({ caller: EVERYBODY, identity }, true, this.#stop.signal),
      users: 0,
    }
    const common = this.#common
    const forget = (): void => {
      if (this.#common === common) this.#common = undefined
    }
    const release = async (): Promise<void> => {
      if (--common.users > 0) return
      forget()
      await Promise.allSettled([common.session.then(({ channel }) => channel.close())])
    }
    if (common.users++ === 0)
      common.session.then(({ channel }) => channel.ended.addEventListener('abort', forget), forget)
    try {
      const client = await untilAborted(signal, common.session)
      return { channel: client.channel, client, release, forget }
    } catch (error) {
      await release()
      throw error
    }
  }
}

/**
 * The official filesystem server replaces the folders among its arguments with its roots, so those are its roots. Without any, the
 * folder in which it runs stands for the editor's project.
 */
const ownRoots = ({ callable, command = [], cwd = process.cwd() }: ServedTarget): readonly string[] | undefined => {
  if (callable?.roots !== true) return undefined
  const words = command.slice(1).filter((word) => word !== '')
  const folders = words.map((word) => resolve(cwd, word.replace(/^~(?=$|[\\/])/, homedir()))).filter(isFolder)
  return (folders.length > 0 ? folders : [cwd]).map((path) => pathToFileURL(path).href)
}

const isFolder = (path: string): boolean => {
  try {
    return statSync(path).isDirectory()
  } catch {
    return false
  }
}
