/** A request as the entrances hand it on, and what comes back. */
import type { Viewer } from '@rollcall/access'
import type { EntityView } from '@rollcall/core'
import type {
  CallEnvelope,
  CallProgress,
  ClientSession,
  Frame,
  ResultFacts,
  TaskStep,
  Trace,
  WindowSession,
  WrittenObject,
} from '@rollcall/protocol'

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

export type NodeFrame = Frame<Buffer>

/** Returns a promise while the caller does not read. */
export type OnFrame = (frame: NodeFrame) => Promise<void> | undefined

export interface GuardVerdict {
  /** `failed`: a guard was down, too slow, or gave no verdict. */
  readonly verdict: 'allowed' | 'refused' | 'failed'
  readonly durationMs: number
  /** Of the guard that has refused or failed. */
  readonly name?: string
}
