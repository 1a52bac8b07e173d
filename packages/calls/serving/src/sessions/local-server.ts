/** What sessions need of a server that the watcher runs itself. The watcher provides it, because its checks use the same processes. */
import type { Json } from '@rollcall/protocol'
import type { Channel, Identity, McpClient } from '@rollcall/upstream'

export interface Opening {
  readonly prefersStateless: boolean
  readonly roots?: readonly string[] | undefined
  readonly identity?: Identity | undefined
  readonly signal: AbortSignal
}

export interface LocalServer {
  readonly needsHandshake: boolean
  /** Whether a process that the watcher has greeted announced skills. */
  readonly hasSkills: boolean
  /** Has its tools read from a new process. Returns the cause if that fails. @param drained the end of the present sessions. */
  restart(drained: Promise<unknown>, readAgain: () => void): Promise<string | undefined>
  /**
   * Returns the session that callers share. If its process has exited, waits for the reading that starts the next.
   * @throws Error, also during the pause of a server that keeps exiting, so that the caller can try another instance.
   */
  shared(signal: AbortSignal): Promise<McpClient>
  /** Starts a process for a client that greets it itself. @throws EndpointFault */
  connect(identity?: Identity): Promise<Channel>
  /** Starts a process for one caller, and greets it. @throws Error */
  open(opening: Opening): Promise<McpClient>
  /** Aborts a start that takes too long, and gives the next one more time. Returns the function to call when it has answered. */
  limitStart(ending: AbortController): () => void
  /** A caller's process has failed at its start, so the last reading proves nothing. */
  onFailedStart(): void
  /** Takes the first list of tools that a caller's process has given. */
  onFirstList(tools: Json | undefined): void
}
