/**
 * The evidence behind the status of entities and members, for those who judge a failure. Unlike the other reads, it answers
 * before the node is ready, and builds no views.
 */
import type { Beat, EntityId, EntityRecord, Health, NodeId } from '@rollcall/protocol'

export interface Vitals {
  readonly times: LivenessTimes
  /** Returns true once this node has caught up with its peers (S4). */
  hasCaughtUp(): boolean
  /** Yields the ids of all entries, also of those that arrive meanwhile. */
  ids(): Iterator<EntityId>
  /** @param laterBeat one that a peer knows. It counts for `health` alone. */
  entity(id: EntityId, laterBeat?: Beat): EntityVitals | undefined
  /** Returns the entities for which a watcher vouches. */
  entriesOf(watcher: EntityId): ReadonlySet<EntityId>
  /** Returns the ids of the other nodes. */
  members(): readonly NodeId[]
  member(id: NodeId): MemberVitals | undefined
  /**
   * Returns the beat that a peer has of an entity, without applying it. Resolves with undefined if the peer lacks the entity,
   * and rejects if it does not answer.
   */
  askPeer(id: EntityId, peer: NodeId, timeoutMs: number): Promise<{ readonly beat: Beat | undefined } | undefined>
}

export interface LivenessTimes {
  readonly intervalMs: number
  readonly thresholdMs: number
  readonly skewMs: number
  /** Silence after which a member counts as unreachable. */
  readonly suspectMs: number
  /** Time for which a gossiped beat keeps an entity active. */
  readonly leaseMs: number
}

export interface EntityVitals {
  readonly record: EntityRecord
  readonly isActive: boolean
  readonly health: Health
  /** A watcher sends its beats. `vouched`: this node has the entity of that watcher. */
  readonly observed: 'vouched' | 'alone' | undefined
  /** The node that has gossiped its newest beat. */
  /** Its watcher runs, and has sent no heartbeat for it during the threshold. */
  readonly isNeglected: boolean
  readonly home: NodeId | undefined
  /** The newest known beat. Undefined if the entity never sent one. */
  readonly beat: Beat | undefined
  /** Time of the newest beat that all nodes know. */
  readonly gossipedMs: number | undefined
  /** Time of the last beat before a node reported the connection as lost; undefined once that is refuted (U1). */
  readonly lostAfterMs: number | undefined
  /** Time of the last beat before a reported silence, or -1. */
  readonly silenceMs: number
}

export interface MemberVitals {
  /** Undefined until its first status has arrived. */
  readonly name: string | undefined
  /** Monotonic time of its latest status. */
  readonly heardMs: number
  /** Number of its process. Undefined until it has sent a status to this process. */
  readonly run: number | undefined
  /** It has announced a drain or a stop. */
  readonly isLeaving: boolean
  readonly isEdge: boolean
  /** It is reachable and ready. */
  readonly isServing: boolean
  /** It lacks a feature of this release, and still takes part. */
  readonly isOutdated: boolean
}
