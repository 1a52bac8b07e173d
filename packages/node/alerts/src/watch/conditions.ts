/**
 * Tells how an entity is doing. A node that was away may have missed a goodbye, and would take the entity for dead. It
 * therefore asks its peers about each end that no node has reported (W1).
 */
import { type EntityVitals, isUp } from '@rollcall/core'
import type { Beat, EntityId, EntityRecord, NodeId } from '@rollcall/protocol'
import type { AlertsInit } from '../init.ts'

export type Condition =
  | { readonly is: 'gone' }
  | {
      readonly is: 'healthy' | 'stopped' | 'starting' | 'unknown'
      readonly record: EntityRecord
      readonly lastBeatMs: number
    }
  | Failing

export interface Failing {
  readonly is: 'suspect' | 'inactive'
  readonly record: EntityRecord
  readonly lastBeatMs: number
  readonly reason: 'connection_lost' | 'node_unreachable' | 'silence' | 'check_failed' | 'calls_failed' | 'exited'
  readonly cause?: string | undefined
  /** Present if the failure has not begun with the last beat. */
  readonly sinceMs?: number
  /** Time of the last beat that all nodes know. */
  readonly evidenceMs: number
  /** Latest time at which it can have become inactive; infinite for a suspect. */
  readonly endMs: number
  /** The entity or the node with its connection said so. */
  readonly isReported: boolean
}

const GONE = { is: 'gone' } as const
const PEERS_MAX = 3
const ASKED_AT_ONCE = 8
const TIMEOUT_MS = 2_000

/** Its heartbeats go on, so the time of its record stands in for that of its last beat. */
const failingCalls = (record: EntityRecord, cause: string | undefined): Failing => {
  const sinceMs = record.profile.verdict?.since_ms ?? record.updatedAtMs
  return {
    is: 'inactive',
    record,
    lastBeatMs: record.updatedAtMs,
    reason: 'calls_failed',
    cause,
    sinceMs,
    evidenceMs: sinceMs,
    endMs: Infinity,
    isReported: true,
  }
}

export class Conditions {
  readonly #init: AlertsInit
  /** The newest beat that the peers know. `gone`: they no longer have the entity. */
  readonly #opinions = new Map<EntityId, Beat | 'gone' | 'none'>()
  readonly #wanted = new Set<EntityId>()
  #isAsking = false

  constructor(init: AlertsInit) {
    this.#init = init
  }

  /** Returns the condition of the instance to which an entity belongs. */
  of(id: EntityId): Condition {
    const { vitals, catalog } = this.#init.registry
    const asked = vitals.entity(id)
    const instance = asked?.observed === undefined ? undefined : catalog.instanceOf(id)
    const entity = instance === undefined ? asked : vitals.entity(instance.entityIds[0])
    if (entity === undefined) return GONE
    const { record, beat: own } = entity
    if (own === undefined) return { is: 'stopped', record, lastBeatMs: 0 }
    if (isUp(entity.health)) return { is: 'healthy', record, lastBeatMs: own.timeMs }
    if (entity.health.is === 'failing') return failingCalls(record, entity.health.cause)
    const opinion = this.#opinions.get(record.id)
    if (opinion === 'gone') return GONE
    const beat = typeof opinion === 'object' && opinion.timeMs > own.timeMs ? opinion : own
    const { is, reason, cause } = (beat === own ? entity : (vitals.entity(record.id, beat) ?? entity)).health
    const lastBeatMs = beat.timeMs
    if (is === 'stopped' || instance?.health.is === 'stopped') return { is: 'stopped', record, lastBeatMs }
    if (is === 'unknown' && entity.isNeglected)
      return { ...this.#silent(entity, lastBeatMs), cause: 'its watcher no longer checks it' }
    // If an entry names no watcher, the end of that watcher shows only in the entry.
    if (is === 'starting' || (is === 'unknown' && entity.observed === 'vouched')) return { is, record, lastBeatMs }
    if (reason !== 'check_failed' && reason !== 'exited') return this.#silent(entity, lastBeatMs)
    return {
      is: 'inactive',
      record,
      lastBeatMs,
      reason,
      cause,
      evidenceMs: lastBeatMs,
      endMs: lastBeatMs,
      isReported: true,
    }
  }

  /** Returns whether the peers have the entity, or undefined until they were asked. */
  confirm(id: EntityId): boolean | undefined {
    const opinion = this.#opinions.get(id)
    if (opinion === undefined) this.#wanted.add(id)
    return opinion && opinion !== 'gone'
  }

  /** Drops what the peers said, after news about the entity. */
  forget(id: EntityId): void {
    this.#opinions.delete(id)
    this.#wanted.delete(id)
  }

  /** Asks the peers about the entities that wait for it. */
  async ask(): Promise<void> {
    if (this.#isAsking || this.#wanted.size === 0) return
    const isFit = (peer: NodeId): boolean => {
      const member = this.#init.registry.vitals.member(peer)
      return member?.isServing === true && !member.isEdge
    }
    const peers = new Set(this.#init.peers.connected().filter(isFit).slice(0, PEERS_MAX))
    const ids = this.#wanted.values()
    const work = async (): Promise<void> => {
      for (const id of ids) {
        const opinion = await this.#opinionOn(id, peers)
        if (this.#wanted.delete(id)) this.#opinions.set(id, opinion)
      }
    }
    this.#isAsking = true
    await Promise.all(Array.from({ length: ASKED_AT_ONCE }, work))
    this.#isAsking = false
  }

  async #opinionOn(id: EntityId, peers: Set<NodeId>): Promise<Beat | 'gone' | 'none'> {
    const ask = async (peer: NodeId) => {
      try {
        return [await this.#init.registry.vitals.askPeer(id, peer, TIMEOUT_MS)]
      } catch (error) {
        this.#init.log.debug('asking a peer about a silent entity failed', { peer, id, error })
        // One timeout per entity would delay the alerts of all.
        peers.delete(peer)
        return []
      }
    }
    const answers = (await Promise.all([...peers].map(ask))).flat()
    if (answers.length > 0 && answers.every((answer) => answer === undefined)) return 'gone'
    const beats = answers.flatMap((answer) => answer?.beat ?? [])
    return beats.sort((a, b) => b.timeMs - a.timeMs)[0] ?? 'none'
  }

  #silent(entity: EntityVitals, beatMs: number): Failing {
    const { thresholdMs, leaseMs } = this.#init.registry.vitals.times
    const { record, silenceMs, lostAfterMs: reportedMs = -1 } = entity
    const isReported = reportedMs >= beatMs
    const lastBeatMs = Math.max(beatMs, reportedMs)
    const known = {
      record,
      lastBeatMs,
      isReported,
      evidenceMs: isReported ? reportedMs : (entity.gossipedMs ?? beatMs),
    }
    if (entity.isActive)
      return { ...known, is: 'suspect', reason: isReported ? 'connection_lost' : 'node_unreachable', endMs: Infinity }
    const endMs = silenceMs >= beatMs ? silenceMs + thresholdMs : beatMs + leaseMs
    return { ...known, is: 'inactive', reason: 'silence', endMs }
  }
}
