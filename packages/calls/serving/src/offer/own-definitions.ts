/** The definitions that a server shows only to some callers, as when a description names the user. The registry lacks them, so admins ask here. */
import { meaningOfTool, type Tool } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

const CHARS_MAX = 1024 * 1024

export class OwnDefinitions {
  readonly #tools = new LruMap<string, Tool>(CHARS_MAX, { sizeOf: (tool) => JSON.stringify(tool).length })

  /** Notes one that approval has refused. */
  add(tool: Tool): void {
    this.#tools.set(meaningOfTool(tool), tool)
  }

  get all(): readonly Tool[] {
    return [...this.#tools.values()].reverse()
  }
}
