/** What the API knows of linked registries. The module `links` implements it. */
import type { EntityView, Principal, SearchAnswer, SearchAnswerHit } from '@rollcall/core'
import type { EntityId, Failure, NodeId, Result } from '@rollcall/protocol'
import type { SearchInput } from '../api/parse-search.ts'
import type { GatewayContext } from '../context.ts'
import type { LinksReport } from '../views/foreign-view.ts'

export interface Links {
  callerOf(request: { readonly principal: Principal; readonly callerAddress: string }): LinkCaller
  /** Searches this registry and the links of the caller. */
  search(context: GatewayContext, caller: LinkCaller, input: SearchInput): Promise<Result<LinkedAnswer>>
  /** Looks for an entity in the links of the caller. Fails like `absent` if none has it. */
  find(context: GatewayContext, caller: LinkCaller, id: EntityId, absent: Failure): Promise<Result<Located>>
  /** Returns true if a search recently showed this foreign entity to the address. */
  wasShown(address: string, id: EntityId): boolean
}

export interface LinkCaller {
  /** Names of the links that it may use. It learns nothing of the others (X8). */
  readonly links: readonly string[]
  readonly address: string
}

/** The linked registry that holds an entity. */
export interface Origin {
  readonly name: string
  readonly url: string
  readonly nodeId: NodeId
  readonly ttlSeconds: number
}

export interface FoundHit extends SearchAnswerHit {
  /** Absent for an entity of this registry. */
  readonly origin?: Origin
  /** Other links that returned the entity. */
  readonly alsoIn?: readonly string[]
}

export interface LinkedAnswer extends SearchAnswer {
  readonly hits: readonly FoundHit[]
  /** Absent if the search used no links. */
  readonly links?: LinksReport
  /** The part of `totalFound` that is in this registry. Absent like `links`. */
  readonly localFound?: number
}

export interface Located {
  readonly entity: EntityView
  /** Absent for an entity of this registry. */
  readonly origin?: Origin | undefined
}
