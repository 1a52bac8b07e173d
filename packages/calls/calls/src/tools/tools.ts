import type { Viewer } from '@rollcall/access'
import type { EntityView, Principal } from '@rollcall/core'
import type { EncoderAbsence } from '@rollcall/module'
import type {
  Attempt,
  CallEnvelope,
  CallProgress,
  ClientSession,
  EntityId,
  JsonObject,
  Result,
  ResultFacts,
  Selection,
  TaskStep,
  Trace,
  WindowSession,
  WrittenObject,
} from '@rollcall/protocol'
import type { SelectedTools } from '../selections/selections.ts'
import type { OnFrame } from '../sending/frames.ts'
import type { GuardVerdict } from '../sending/guards.ts'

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

/** Who calls, and how. */
export interface Caller extends Viewer {
  readonly address: string
  readonly requestId: string
  readonly signal: AbortSignal
  /** A large result takes memory until this has closed. */
  readonly response?: { readonly closed: boolean; once(event: 'close', listener: () => void): unknown } | undefined
  readonly trace: Trace | undefined
  /** That of its line in the log. */
  readonly callId?: string | undefined
  readonly tag?: string | undefined
  /** The id of its session at `/mcp`, which tells two windows with one token apart. */
  readonly window?: string | undefined
  /** It calls at `/mcp`. */
  readonly isModel?: boolean
  readonly onProgress?: ((progress: CallProgress) => void) | undefined
}

export interface ToolCall extends Caller {
  /** `TEAM/SERVICE:TOOL` */
  readonly id: string
  readonly arguments: WrittenObject
  /** Refuses a tool that is not marked as read-only. */
  readonly onlyReads?: boolean
  /** Present if a program holds a task. `id` may then be just that of an agent's service. */
  readonly task?: TaskStep
  /** Gets each event with a chunk, as one line of JSON. Returns a promise while the caller does not read. */
  readonly onChunk?: (event: Buffer) => Promise<void> | undefined
  readonly onTask?: McpCall['onTask']
}

/** The result of a tool, or the content of a resource. */
export interface ToolResult extends ResultFacts {
  /** A JSON object in one line, as the server wrote it. */
  readonly body: Buffer
}

/** What every entrance makes of a request. The rest of its envelope depends on the instance. */
export interface McpCall extends Caller, Pick<CallEnvelope, 'verb' | 'headers' | 'message'> {
  readonly session: ClientSession | Omit<WindowSession, 'definition'>
  readonly onFrame: OnFrame
  /** Present if this is the question of the node to a guard: the subject of the caller whom it is about. */
  readonly asksFor?: string
  readonly onGuarded?: (verdict: GuardVerdict) => void
  /** Gets the id of the task that the request has begun, or a newer id of the task that it follows. */
  readonly onTask?: ((id: string) => void) | undefined
  /** Gets the instance that has answered the request, or may have run it. */
  readonly onServed?: (entity: EntityView) => void
}
