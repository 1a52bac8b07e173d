/** Opens sessions at the server of an entry, with the address or the command of its owner. A caller chooses neither. */
import { randomInt } from 'node:crypto'
import { statSync } from 'node:fs'
import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { EndpointFault, type McpDialect } from '@rollcall/client'
import type { CalledAgent } from '../agents/called-agent.ts'
import { AgentChannel } from '../channels/agent-channel.ts'
import { type Channel, following, untilAborted } from '../channels/channel.ts'
import { HttpChannel } from '../channels/http-channel.ts'
import { OwnSession } from '../channels/own-session.ts'
import { PipeChannel } from '../channels/pipe-channel.ts'
import { ssePipe } from '../channels/sse-pipe.ts'
import { Fetcher } from '../probes/fetcher.ts'
import { TIMEOUT_MS } from '../probes/requests.ts'
import type { StdioServer } from '../probes/stdio.ts'
import type { Identity } from '../probes/types.ts'
import type { Target } from '../target.ts'

/** What one caller holds at the server. */
export interface Link {
  readonly channel: Channel
  /** Present if the watcher has done the greeting, and not the caller's client. */
  readonly own?: OwnSession | undefined
  /** Resolves when nothing of this caller is left at the server. Never rejects. */
  release(): Promise<void>
  /** Keeps further callers out of a shared session that no longer works. */
  forget?(): void
}

export interface CalledServerInit {
  /** As of now. Its address and its command stay the same. */
  target(): Target
  readonly local: StdioServer | undefined
  readonly agent: CalledAgent | undefined
  /** For the session that all callers share. */
  readonly common: Identity | undefined
  dialect(): McpDialect | undefined
  /** A server over Streamable HTTP may announce a change for all callers only in the session that has caused it. */
  onToolsChanged(): void
}

/** Whose session it is, and what the server gets for them. */
export interface Visitor {
  readonly caller: string
  readonly identity?: Identity | undefined
}

interface Common {
  readonly session: Promise<OwnSession>
  users: number
}

/** The caller of a shared session. */
const EVERYBODY = ''

export class CalledServer {
  readonly local: StdioServer | undefined
  readonly agent: CalledAgent | undefined
  readonly #init: CalledServerInit
  readonly #stop = new AbortController()
  /** The session of a shared server over HTTP. */
  #common: Common | undefined

  constructor(init: CalledServerInit) {
    this.#init = init
    this.local = init.local
    this.agent = init.agent
  }

  get target(): Target {
    return this.#init.target()
  }

  get timeoutMs(): number {
    return this.target.timeoutMs ?? TIMEOUT_MS
  }

  get isPipe(): boolean {
    return this.local !== undefined || this.#init.dialect() === 'sse'
  }

  /** Makes the watcher read the tools again. A local server tells its own reader. */
  onToolsChanged(): void {
    if (this.local === undefined) this.#init.onToolsChanged()
  }

  /** For a client that greets the server itself. @throws Error */
  async connect(caller: Visitor): Promise<Link> {
    const channel = await this.#channel(caller)
    return { channel, release: () => channel.close() }
  }

  /** For a caller whose greeting the watcher does. @throws Error */
  async open(caller: Visitor, prefersStateless: boolean, signal: AbortSignal): Promise<Link> {
    if (this.target.isShared === true) return this.#join(signal)
    const own = await this.#greeted(caller, prefersStateless, signal)
    return { channel: own.channel, own, release: () => own.channel.close() }
  }

  stop(): void {
    this.#stop.abort(new EndpointFault('is stopping'))
  }

  async #channel({ caller, identity }: Visitor): Promise<Channel> {
    if (this.agent !== undefined) return new AgentChannel(this.agent.as(identity), caller)
    if (this.local !== undefined) return this.local.connect(identity)
    const { address = '', headers, internalHost, pods = [] } = this.target
    // A Service of Kubernetes sends each connection to another pod, and only one of them knows the session.
    const pod = this.#init.dialect() === 'stateless' ? undefined : pods[randomInt(Math.max(1, pods.length))]
    const fetcher = new Fetcher(address, { headers, identity, internalHost, pod })
    if (this.isPipe) return new PipeChannel((listener) => ssePipe(fetcher, listener))
    return new HttpChannel(
      fetcher,
      (method) => method === 'notifications/tools/list_changed' && this.#init.onToolsChanged(),
    )
  }

  #greeted(caller: Visitor, prefersStateless: boolean, stop: AbortSignal): Promise<OwnSession> {
    return following([stop], async (ending) => {
      const { signal } = ending
      const late = (): void => ending.abort(new EndpointFault(`did not answer within ${this.timeoutMs / 1_000} s`))
      const timer = this.local?.limitStart(ending) ?? setTimeout(late, this.timeoutMs)
      try {
        if (this.local !== undefined)
          return await this.local.open({
            prefersStateless,
            roots: ownRoots(this.target),
            identity: caller.identity,
            signal,
          })
        const first = this.#init.dialect() === 'stateless' ? 'discover' : 'initialize'
        return await OwnSession.open(await this.#channel(caller), { first, signal })
      } finally {
        clearTimeout(timer)
      }
    })
  }

  async #join(signal: AbortSignal): Promise<Link> {
    if (this.local !== undefined) {
      const own = await this.local.shared(signal)
      return { channel: own.channel, own, release: async () => undefined }
    }
    this.#common ??= {
      session: this.#greeted({ caller: EVERYBODY, identity: this.#init.common }, true, this.#stop.signal),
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
      const own = await untilAborted(signal, common.session)
      return { channel: own.channel, own, release, forget }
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
const ownRoots = ({ callable, command = [], cwd = process.cwd() }: Target): readonly string[] | undefined => {
  if (callable?.roots !== true) return undefined
  const words = command.slice(1).filter((word) => word !== '')
  const folders = words.map((word) => resolve(cwd, word.replace(/^~(?=$|\/)/, homedir()))).filter(isFolder)
  return (folders.length > 0 ? folders : [cwd]).map((path) => pathToFileURL(path).href)
}

const isFolder = (path: string): boolean => {
  try {
    return statSync(path).isDirectory()
  } catch {
    return false
  }
}
