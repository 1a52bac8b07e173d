import type { Viewer } from '@rollcall/access'
import type { EntityView, Principal } from '@rollcall/core'
import type { EncoderAbsence } from '@rollcall/module'
import type { Attempt, EntityId, JsonObject, Result, Selection } from '@rollcall/protocol'
import type { Caller, ToolCall, ToolResult } from '../requests/request.ts'
import type { SelectedTools } from '../selections/selections.ts'

/** Answers have the same members at the API and at `/mcp`. */
export interface Tools {
  find(query: ToolQuery, viewer: Viewer): Promise<Result<FoundTools>>
  /** Returns what `/mcp` tells a model at its start. */
  instructions(caller: Principal): string
  overview(viewer: Viewer): Result<Overview>
  describe(id: string, viewer: Viewer): Result<JsonObject>
  select(selection: Selection, caller: Principal): SelectedTools
  /** Returns the callable instances that stand for agents which also list themselves, by the ids of those. */
  standIns(): Promise<ReadonlyMap<EntityId, EntityView>>
  /** Returns the result of the tool, which can itself report an error. */
  call(call: ToolCall): Promise<Attempt<ToolResult>>
  /** Reads a resource to which a result has linked, at whichever node that passed. */
  read(uri: string, call: Caller): Promise<Attempt<ToolResult>>
  /** Cancels the call of this caller with this tag, at whichever node it runs. */
  cancel(tag: string, caller: Principal): void
}

export const FOUND_TOOLS_DEFAULT = 5
export const FOUND_TOOLS_MAX = 50

export interface ToolQuery {
  /** If it is empty, the tools are listed by name. */
  readonly query: string
  readonly limit: number
  readonly offset?: number | undefined
  readonly onlyCallable?: boolean | undefined
  /** An id, `NAME` or `TEAM/NAME`. */
  readonly service?: string | undefined
}

export interface FoundTools {
  readonly tools: FoundTool[]
  /** Those of the servers of the callable tools, by service. */
  readonly instructions?: Readonly<Record<string, string>> | undefined
  readonly weak?: true
  readonly down?: readonly DownService[]
  readonly note?: string
  readonly next_offset?: number
  /** Present while the node is indexing tools. */
  readonly complete?: false
  /** Present on a node with `search.model`. `partial`: some tools have no vector. */
  readonly model?: 'used' | 'partial' | EncoderAbsence
}

export interface DownService {
  readonly service: string
  readonly cause: string
}

/** By service, the names of its tools with spaces between them, or in a large registry their number. */
export interface Overview {
  readonly callable: Readonly<Record<string, string>>
  readonly not_callable?: Readonly<Record<string, string>>
  readonly note: string
}

export interface FoundTool {
  readonly id: string
  readonly signature: string
  readonly summary: string
  readonly callable: boolean
  /** Why no call passes now, although the caller is allowed. */
  readonly reason?: string
  readonly read_only?: true
}
