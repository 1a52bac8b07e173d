/** What this node remembers of earlier tools, and of MCP servers that are gone. It is not replicated. */
import type { DeveloperId, EntityId, Tool } from '@rollcall/protocol'

/** The record of an approval names a version by this many characters of its hash. */
export const APPROVED_HASH_CHARS = 12

export interface ToolHistory {
  /** Returns a version that the record of an approval names, also after it has left `versions`. */
  approved(
    service: EntityId,
    start: string,
  ): Promise<{ readonly version: ToolVersion; readonly set: ToolSet } | undefined>
  /** Returns the kept versions of an entity or a service, oldest first. An entity has none until its tools change. Of the implied services, only those of watchers have any. */
  versions(id: EntityId): readonly ToolVersion[]
  /** Returns the content of one of these versions. */
  read(id: EntityId, hash: string): Promise<ToolSet | undefined>
  /** Returns the MCP servers that were removed, or got another name or version, oldest first. */
  removedServers(): readonly RemovedServer[]
}

/** All that an entity tells a model. */
export interface ToolSet {
  readonly tools: readonly Tool[]
  readonly instructions?: string | undefined
}

export interface ToolVersion {
  /** As `toolsHashOf` returns it, or `NO_TOOLS`. */
  readonly hash: string
  /** Of an entity, the time of the operation that set it. Of a service, the time at which this node saw it active. */
  readonly atMs: number
  readonly count: number
  /** As `toolsMeaningOf` returns it. Absent if that equals the hash, and in versions that release 0.2 has stored. */
  readonly meaning?: string
}

/** Stands for the hash of an entity without tools and instructions. */
export const NO_TOOLS = 'none'

/** The members from which the name and version of an MCP server follow. */
export interface ServerIdentity {
  readonly id: EntityId
  readonly name: string
  readonly version: string
  readonly fqan?: string | undefined
  readonly developerId?: DeveloperId | undefined
  /** Hash of the owner, name and URL of an endpoint that watchers observe. */
  readonly observed?: string | undefined
  /** Of a valid `server_json`. */
  readonly declared?: { readonly name: string; readonly version: string } | undefined
}

export interface RemovedServer extends ServerIdentity {
  readonly registeredAtMs: number
  readonly removedAtMs: number
}
