import type { Principal } from '@rollcall/core'
import type { CallProgress, JsonObject, Result } from '@rollcall/protocol'

/** Answers have the same members at the API and at `/mcp`. */
export interface Tools {
  find(query: ToolQuery, caller: Principal): Result<FoundTools>
  describe(id: string, caller: Principal): Result<JsonObject>
  /** Returns the result of the tool, which can itself report an error. */
  call(call: ToolCall): Promise<Result<JsonObject>>
  /** Cancels the call of this caller with this tag, at whichever node it runs. */
  cancel(tag: string, caller: Principal): void
}

export const FOUND_TOOLS_DEFAULT = 5
export const FOUND_TOOLS_MAX = 50

export interface ToolQuery {
  /** If it is empty, the tools are listed by name. */
  readonly query: string
  readonly limit: number
  /** An id, `NAME` or `TEAM/NAME`. */
  readonly service?: string | undefined
}

export interface FoundTools {
  readonly tools: FoundTool[]
  readonly weak?: true
  readonly note?: string
  /** Present while the node is indexing tools. */
  readonly complete?: false
}

export interface FoundTool {
  readonly id: string
  readonly signature: string
  readonly summary: string
  readonly callable: boolean
  readonly read_only?: true
}

export interface ToolCall {
  /** `TEAM/SERVICE:TOOL` */
  readonly id: string
  readonly arguments: JsonObject
  readonly caller: Principal
  readonly address: string
  readonly signal: AbortSignal
  /** Refuses a tool that is not marked as read-only. */
  readonly onlyReads?: boolean
  readonly tag?: string | undefined
  readonly onProgress?: ((progress: CallProgress) => void) | undefined
}
