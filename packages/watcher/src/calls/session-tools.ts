/** The tools of one session. They can differ from those in the registry, and reading them before each call would cost the server more than the call. */
import { type Clock, EndpointFault } from '@rollcall/client'
import { type Json, meaningOfTool, type Tool } from '@rollcall/protocol'
import { following } from '../channels/channel.ts'
import type { OwnSession } from '../channels/own-session.ts'
import { withoutSecrets } from '../probes/secrets.ts'
import { toolsOfSession } from '../probes/tool-list.ts'

/** Not every server announces a change. */
const FRESH_MS = 10_000

export interface SessionTool {
  /** As the server has defined it. */
  readonly live: Tool
  /** As a record would show it. */
  readonly shown: Tool
  readonly fingerprint: string
}

export interface SessionToolsInit {
  readonly clock: Clock
  readonly timeoutMs: number
  readonly secrets: readonly string[] | undefined
  /** Returns the tools without asking. Those of an agent are the same for all sessions. */
  readonly known: (() => readonly Tool[]) | undefined
  readonly onFirstList: (tools: Json | undefined) => void
}

interface List {
  readonly tools: Promise<readonly Tool[]>
  readonly known: Map<string, SessionTool>
  /** Undefined while it is being read. */
  readMs?: number
}

export class Silent extends EndpointFault {}

export class SessionTools {
  readonly #session: OwnSession
  readonly #init: SessionToolsInit
  #list: List | undefined
  #wasRead = false

  constructor(session: OwnSession, init: SessionToolsInit) {
    this.#session = session
    this.#init = init
    session.listeners.add(({ method }) => {
      if (method === 'notifications/tools/list_changed') this.#list = undefined
    })
  }

  /** Reads the list again before it reports a tool as missing, or as other than `isExpected` accepts. @throws Error */
  async find(name: string, isExpected: (fingerprint: string) => boolean): Promise<SessionTool | undefined> {
    const kept = this.#list
    const ageMs = kept?.readMs === undefined ? undefined : this.#init.clock.monotonicMs() - kept.readMs
    if (kept !== undefined && ageMs !== undefined) {
      const tool = ageMs < FRESH_MS ? await this.#findIn(kept, name) : undefined
      if (tool !== undefined && isExpected(tool.fingerprint)) return tool
      if (this.#list === kept) this.#list = undefined
    }
    this.#list ??= this.#read()
    return this.#findIn(this.#list, name)
  }

  async #findIn({ tools, known }: List, name: string): Promise<SessionTool | undefined> {
    const live = known.has(name) ? undefined : (await tools).find((tool) => tool.name === name)
    if (live !== undefined) {
      const shown = withoutSecrets(live, this.#init.secrets)
      known.set(name, { live, shown, fingerprint: meaningOfTool(shown) })
    }
    return known.get(name)
  }

  #read(): List {
    const { clock, timeoutMs, onFirstList, known } = this.#init
    if (known !== undefined) return { tools: Promise.resolve(known()), known: new Map(), readMs: clock.monotonicMs() }
    const session = this.#session
    if (this.#wasRead) session.listen()
    const onTools = this.#wasRead ? undefined : onFirstList
    this.#wasRead = true
    const tools = following([session.channel.ended], async (ending) => {
      const onLate = (): void =>
        session.working > 0 ? void timer.refresh() : ending.abort(new Silent(`no answer within ${timeoutMs / 1_000} s`))
      const timer = setTimeout(onLate, timeoutMs)
      return (await toolsOfSession(session, ending.signal, onTools).finally(() => clearTimeout(timer))).tools ?? []
    })
    const list: List = { tools, known: new Map() }
    tools.then(
      () => (list.readMs = clock.monotonicMs()),
      () => (this.#list = this.#list === list ? undefined : this.#list),
    )
    return list
  }
}
