/** The tools of one session. They can differ from those in the registry, and reading them before each call would cost the server more than the call. */

import { EndpointFault } from '@rollcall/client'
import { type Json, type JsonObject, meaningOfTool, objectAt, type Tool } from '@rollcall/protocol'
import type { McpClient } from '@rollcall/upstream'
import { following, isToolsChange, listTools, NotSent, untilAborted, withoutSecrets } from '@rollcall/upstream'
import type { Admitted } from '../exchange.ts'
import type { CalledServer } from '../sessions/called-server.ts'
import { areMostlyOthers } from '../sessions/other-tools.ts'
import type { Api } from '../types.ts'

/** Not every server announces a change. */
const FRESH_MS = 10_000

export interface SessionTool {
  /** As the server has defined it. */
  readonly live: Tool
  /** As a record would show it. */
  readonly shown: Tool
  readonly fingerprint: string
  /** `required` or `optional` if it runs as a task. No record has this, so that it changes no fingerprint. */
  readonly taskSupport: Json | undefined
}

interface List {
  readonly reading: Promise<readonly Tool[]>
  /** A call of an API follows its latest document, so a list from an earlier one is of no use. */
  readonly api: Api | undefined
  readonly known: Map<string, SessionTool>
  readonly taskSupport: ReadonlyMap<unknown, Json>
  /** Undefined while it is being read. */
  read?: { readonly tools: readonly Tool[]; readonly atMs: number }
}

export class Silent extends EndpointFault {}

const ofClient = new WeakMap<McpClient, SessionTools>()

export class SessionTools {
  readonly #client: McpClient
  readonly #server: CalledServer
  readonly #secrets: readonly string[] | undefined
  #list: List | undefined
  /** Those of the latest list. */
  #names: readonly string[] = []
  #wasRead = false

  static of(client: McpClient, request: Admitted): SessionTools {
    return ofClient.get(client) ?? new SessionTools(client, request)
  }

  private constructor(client: McpClient, { server, offer }: Admitted) {
    this.#client = client
    this.#server = server
    this.#secrets = offer().secrets
    ofClient.set(client, this)
    client.listeners.add((message) => isToolsChange(message) && this.forget())
  }

  /** Reads the list again before it reports a tool as missing, or with none of the expected fingerprints. @throws Error */
  async find(
    name: string,
    expected: readonly unknown[] | undefined,
    signal: AbortSignal,
  ): Promise<SessionTool | undefined> {
    const kept = this.#list
    if (kept?.read !== undefined) {
      const isFresh = this.#server.clock.monotonicMs() - kept.read.atMs < FRESH_MS && kept.api === this.#server.api
      const tool = isFresh ? this.#findIn(kept, name) : undefined
      if (tool !== undefined && expected?.includes(tool.fingerprint) !== false) return tool
    }
    const list = kept === undefined || kept.read !== undefined ? this.#newList() : kept
    await untilAborted(signal, list.reading)
    return this.#findIn(list, name)
  }

  forget(): void {
    this.#list = undefined
  }

  #findIn({ read, known, taskSupport }: List, name: string): SessionTool | undefined {
    const live = known.has(name) ? undefined : read?.tools.find((tool) => tool.name === name)
    if (live !== undefined) {
      const shown = withoutSecrets(live, this.#secrets)
      known.set(name, { live, shown, fingerprint: meaningOfTool(shown), taskSupport: taskSupport.get(name) })
    }
    return known.get(name)
  }

  #newList(): List {
    const taskSupport = new Map<unknown, Json>()
    const reading = this.#read((tool) => {
      const support = objectAt(tool, 'execution').taskSupport
      if (support !== undefined) taskSupport.set(tool.name, support)
    })
    const list: List = { reading, api: this.#server.api, known: new Map(), taskSupport }
    list.reading.then(
      (tools) => (list.read = { tools, atMs: this.#server.clock.monotonicMs() }),
      () => (this.#list = this.#list === list ? undefined : this.#list),
    )
    this.#list = list
    return list
  }

  async #read(onTool: (tool: JsonObject) => void): Promise<readonly Tool[]> {
    const [client, { clock, timeoutMs, local, agent }] = [this.#client, this.#server]
    if (agent !== undefined) return agent.tools()
    const onTools = this.#wasRead ? undefined : local?.onFirstList.bind(local)
    this.#wasRead = true
    client.listen()
    return following([client.channel.ended], async (ending) => {
      const onLate = (): void => {
        if (client.working > 0) cancel = clock.schedule(timeoutMs, onLate)
        else ending.abort(new Silent(`no answer within ${timeoutMs / 1_000} s`))
      }
      let cancel = clock.schedule(timeoutMs, onLate)
      const { tools = [] } = await listTools(client, ending.signal, onTools, onTool).finally(() => cancel())
      const before = this.#names
      this.#names = tools.map(({ name }) => name)
      // Without a session, only a new greeting shows whether this is still the same server.
      const mayBeOther = !client.channel.isStateful && this.#server.api === undefined
      if (mayBeOther && areMostlyOthers(before, this.#names)) throw new NotSent('has other tools than before')
      return tools
    })
  }
}
