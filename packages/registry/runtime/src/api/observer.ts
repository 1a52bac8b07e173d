/** Reports the outcome of a step to metrics, event feed and log. */
import type {
  Claim,
  ClaimChange,
  ClaimKind,
  Log,
  Metrics,
  Notice,
  RegistryEvent,
  RegistryState,
  SuspicionNote,
  TransitionKind,
  TransitionNote,
} from '@rollcall/core'
import { type EntityId, isDeveloperId, isServiceId, type SignedDecision, tokenIdOf } from '@rollcall/protocol'
import type { EventFeed } from '../api/event-feed.ts'
import type { Directory } from '../catalog/directory.ts'

export interface ObserverInit {
  readonly state: RegistryState
  readonly log: Log
  readonly metrics: Metrics
  readonly feed: EventFeed
  readonly directory: Directory
}

export class Observer {
  readonly #init: ObserverInit

  constructor(init: ObserverInit) {
    this.#init = init
    // Prometheus misses the first increase of a series that did not exist before, and alerts watch these.
    for (const reason of ['silence', 'lease_ended'])
      init.metrics.count('transitions_total', { from: 'active', to: 'inactive', reason }, 0)
  }

  transition(note: TransitionNote): void {
    const { metrics, log, feed } = this.#init
    const { kind, id, labels, from, to, reason, homeNode, atMs, isOwn, serviceId, goodbyeReason, calls } = note
    metrics.count('transitions_total', { from, to, reason })
    log.info(TRANSITIONS[kind], {
      entityName: labels.name,
      id,
      reason,
      ...(goodbyeReason === undefined ? {} : { goodbyeReason }),
      ...(homeNode === undefined ? {} : { homeNode }),
    })
    feed.publish({
      type: kind,
      atMs: Math.round(atMs),
      ...subjectOf(id),
      ...(serviceId === undefined ? {} : { serviceId }),
      ...(goodbyeReason === undefined ? {} : { goodbyeReason }),
      ...(calls === undefined ? {} : { calls }),
      from,
      to,
      reason,
      ...(isOwn === undefined ? {} : { isOwn }),
      ...(homeNode === undefined ? {} : { homeNode }),
      ...labels,
    })
  }

  suspicion({ id, name, category, serviceId, reason, atMs }: SuspicionNote): void {
    const { metrics, log, feed } = this.#init
    if (reason !== undefined) metrics.count('suspicions_total', { reason })
    log.info(reason === undefined ? 'entity recovered' : 'entity is suspect', { entityName: name, id, reason })
    feed.publish({
      type: reason === undefined ? 'recovered' : 'suspect',
      ...(reason === undefined ? {} : { reason }),
      atMs: Math.round(atMs),
      entityId: id,
      name,
      category,
      from: 'active',
      to: 'active',
      ...(serviceId === undefined ? {} : { serviceId }),
    })
  }

  /** Reports that a handle or name changed its holder. The event of the previous holder contains the reason (N1). */
  claim({ claim, before, holder, lost, atMs }: ClaimChange): void {
    const { log, metrics, feed } = this.#init
    const { kind, key } = claim
    const publish = (event: 'claimed' | 'lost' | 'released', id: EntityId): void => {
      const type = CLAIM_EVENTS[kind][event]
      log.debug('claim changed', { key, event, id, holder })
      if (type === undefined) return
      feed.publish({
        type,
        atMs: Math.round(atMs),
        ...this.#claimFields(claim, id),
        ...(event === 'lost' && holder !== undefined ? { holder, reason: 'conflict_duplicate_name' } : {}),
      })
    }
    if (before !== undefined && before !== holder && !lost.includes(before)) publish('released', before)
    if (holder !== undefined && holder !== before) publish('claimed', holder)
    for (const id of lost) {
      metrics.count('name_conflicts_total', { kind: kind === 'handle' ? kind : 'name' })
      log.warn('claim lost to an older claim', { key, id, holder, code: 'conflict_duplicate_name' })
      publish('lost', id)
    }
  }

  #claimFields({ kind, developer, text }: Claim, id: EntityId): Partial<RegistryEvent> {
    if (kind === 'handle') return { handle: text, ...(isDeveloperId(id) ? { developerId: id } : {}) }
    const { directory } = this.#init
    const handle = kind === 'name' || developer === undefined ? undefined : directory.handleOf(developer)
    return {
      ...subjectOf(id),
      name: text,
      ...(developer === undefined ? {} : { developerId: developer }),
      ...(handle === undefined ? {} : { handle, fqan: directory.fqan({ handle, name: text }) }),
    }
  }

  notice(notice: Notice): void {
    const { log, metrics } = this.#init
    const { type, ...fields } = notice
    if (type === 'rejected') {
      metrics.count('dropped_total', { queue: 'deltas', reason: notice.reason })
      return log.debug(NOTICES.rejected, fields)
    }
    if (type === 'duplicate_instance') metrics.count('duplicate_instances_total')
    if (notice.type === 'decision') return this.#decision(notice.decision)
    if (notice.type === 'ready' && notice.syncedPeers === 0) return log.warn(READY_ALONE)
    log[type === 'ready' || type === 'feature_used' ? 'info' : 'warn'](NOTICES[type], fields)
  }

  #decision({ kind, subjects, issuedAtMs, id, grant, tokenId, team }: SignedDecision): void {
    if (team !== undefined) return this.#init.log.info(`operator decision: ${kind}`, { team: team.name, id })
    const token = grant === undefined ? tokenId : tokenIdOf(grant.sha256)
    if (token !== undefined)
      return this.#init.log.info(`operator decision: ${kind}`, { token, scopes: grant?.scopes, id })
    const [subject] = subjects
    this.#init.log.warn(`operator decision: ${kind}`, { subject, subjects: subjects.length, issuedAtMs, id })
  }
}

const subjectOf = (id: EntityId): Partial<RegistryEvent> => {
  if (isServiceId(id)) return { serviceId: id }
  return isDeveloperId(id) ? { developerId: id } : { entityId: id }
}

/** Event types per kind of claim. Registrations and updates already report new plain names. */
const CLAIM_EVENTS: Record<ClaimKind, { [E in 'claimed' | 'lost' | 'released']?: RegistryEvent['type'] }> = {
  handle: { claimed: 'handle_claimed', lost: 'handle_lost', released: 'handle_released' },
  name: { lost: 'name_lost' },
  full_name: { claimed: 'name_registered', lost: 'name_lost', released: 'name_released' },
}

const TRANSITIONS: Record<TransitionKind, string> = {
  registered: 'entity registered',
  updated: 'entity updated',
  active: 'entity is active',
  inactive: 'entity is inactive',
  deregistered: 'entity deregistered',
  developer_registered: 'developer registered',
  developer_updated: 'developer updated',
  developer_deregistered: 'developer deregistered',
  service_created: 'service created',
  service_updated: 'service updated',
  service_removed: 'service removed',
}

const READY_ALONE = 'reached no other node since the start; accepting requests with the stored data'

const NOTICES: Record<Notice['type'], string> = {
  decision: 'operator decision',
  duplicate_instance: 'two processes send heartbeats with the same key',
  ready: 'caught up with the cluster; accepting requests',
  feature_used: 'feature in use',
  late: 'event loop stalled; deadlines extended',
  clock_step: 'system clock changed',
  clock_wrong: 'clock differs from those of most members; rejecting heartbeats and writes',
  clock_right: 'clock agrees with those of most members again; accepting heartbeats and writes',
  future_removed:
    'removed operations with future timestamps: the clock was ahead when they were accepted, or is behind now',
  sync_rejected:
    'sync incomplete: rejected entries of the peer; compare the clocks of the two nodes, unless their tools just changed',
  audit_rewritten: 'audit chain of the peer lost or changed links: it was restored from an old copy, or modified',
  rejected: 'rejected an entry of a peer',
  full: 'entry limit reached (limits.entities); rejecting registrations; `rollcall remove --unused` frees space',
  not_full: 'below the entry limit again; accepting registrations',
}
