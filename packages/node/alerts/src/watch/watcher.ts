/**
 * Adds an event to the ledger when a difference to the registry has lasted and it is this node's turn (W4). It compares
 * states and does not translate transitions, so it also finds what happened while no node was running.
 */
import { type EntityVitals, isUp, type RegistryEvent, serviceIdOfEntity } from '@rollcall/core'
import { type EntityId, isServiceId, isWatcher, type NodeId, parseEntryId } from '@rollcall/protocol'
import { idOf } from '../ids.ts'
import type { AlertsInit } from '../init.ts'
import { ACCESS_SUBJECT, KEY_PREFIX, PROBLEM_PREFIX, TOKEN_PREFIX } from '../ledger/event-types.ts'
import type { Ledger } from '../ledger/ledger.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import { APPROVAL_PREFIX, AwaitedApprovals } from './approvals.ts'
import { CALLS_PREFIX, CallFaults } from './calls.ts'
import { Conditions } from './conditions.ts'
import { judgeEntity } from './entities.ts'
import type { Finding, Scene, Verdict } from './finding.ts'
import { KeyUses } from './key-uses.ts'
import { judgeNode } from './nodes.ts'
import { ClusterProblems } from './problems.ts'
import { judgeService, type Loss, lossOf } from './services.ts'
import { ExpiringTokens } from './tokens.ts'
import { ToolNames } from './tool-names.ts'
import { judgeTools } from './tools.ts'
import { judgeWatcher } from './watchers.ts'

/** Time that each node leaves to the one before it. */
const TURN_MS = 1_500
/** Work per tick, so that heartbeats never wait long. */
const SCANNED_MAX = 20_000
const JUDGED_MAX = 5_000
/** Longest pause of a client between two tries to connect. */
const RECONNECT_MS = 60_000

interface Watched {
  readonly subject: string
  readonly about: 'entity' | 'service' | 'node' | 'tools' | 'calls' | 'approval' | 'problem' | 'token' | 'key'
  /** The finding, the event that it follows, and the monotonic times since which it exists and is due. */
  open?: { finding: Finding; readonly after: string | undefined; readonly seenMs: number; dueMs?: number } | undefined
  /** Of a service: its last instance that left the registry. */
  removed?: Loss
  /** Of an instance: it was removed because it stayed inactive. */
  hasExpired?: boolean
}

export interface Moment extends Pick<Scene, 'floorMs'> {
  /** Time since this node became ready. */
  readonly readyForMs: number
  /** Nodes before this one; undefined while its registry or its ledger may be outdated. */
  readonly turn: number | undefined
}

export class Watcher {
  readonly #init: AlertsInit
  readonly #ledger: Ledger
  readonly #conditions: Conditions
  readonly #toolNames: ToolNames
  readonly #calls: CallFaults
  readonly #approvals: AwaitedApprovals
  readonly #problems: ClusterProblems
  readonly #tokens: ExpiringTokens
  readonly #keyUses: KeyUses
  /** In the order in which they are judged next. */
  readonly #watched = new Map<string, Watched>()
  readonly #lastLabels: Scene['lastLabels'] = new Map()
  #scan: Iterator<EntityId> | undefined

  constructor(init: AlertsInit, ledger: Ledger) {
    this.#init = init
    this.#ledger = ledger
    this.#conditions = new Conditions(init)
    this.#toolNames = new ToolNames(init)
    this.#calls = new CallFaults(init)
    this.#approvals = new AwaitedApprovals(init)
    this.#problems = new ClusterProblems(init)
    this.#tokens = new ExpiringTokens(init)
    this.#keyUses = new KeyUses(init, ledger)
    this.#scan = init.registry.vitals.ids()
    ledger.subscribe((_, row) => row?.kind === 'event' && this.#onLedger(row))
  }

  /** Runs within a step of the engine, so it only notes what to judge. */
  onRegistry({ type, entityId, serviceId, reason, from, atMs }: RegistryEvent): void {
    if (type === 'tools_changed') return void this.#watch(entityId ?? serviceId ?? '', 'tools')
    const service = serviceId && this.#watch(serviceId, 'service')
    if (entityId === undefined || from === undefined) return
    const entity = this.#watch(entityId, 'entity')
    entity.hasExpired = reason === 'expired'
    if (type !== 'updated' && !entity.hasExpired) this.#conditions.forget(entityId)
    if (!service || type !== 'deregistered') return
    // An instance can expire while its empty service waits for a new one.
    const isCause = entity.hasExpired ? service.open?.finding.type === 'service.down' : service.open !== undefined
    if (from === 'active' || isCause)
      service.removed = { id: entityId, atMs, reason: reason === 'revoked' ? reason : 'stopped' }
  }

  /** Notes an entity whose health may have changed without an event. */
  onHealth(id: EntityId): void {
    const serviceId = this.#init.registry.vitals.entity(id)?.record.service?.id
    if (serviceId !== undefined) this.#watch(serviceId, 'service')
    this.#watch(id, 'entity')
  }

  tick({ turn, readyForMs, floorMs }: Moment): void {
    const { registry, config, clock } = this.#init
    const { intervalMs, suspectMs } = registry.vitals.times
    const isWarm = readyForMs >= intervalMs + suspectMs
    const scene: Scene = {
      registry,
      clock,
      vitals: registry.vitals,
      downAfterMs: 1_000 * config.alerts.downAfterSeconds,
      upAfterMs: 1_000 * config.alerts.upAfterSeconds,
      floorMs,
      isWarm,
      hadTimeToReturn: (entity) => isWarm && readyForMs >= this.#pauseMsOf(entity, readyForMs) + suspectMs,
      toolNames: this.#toolNames,
      healths: new Map(),
      instances: new Map(),
      ledger: this.#ledger,
      conditions: this.#conditions,
      lastLabels: this.#lastLabels,
    }
    this.#continueScan()
    for (const id of registry.vitals.members()) this.#watch(id, 'node')
    for (const subject of this.#calls.read()) this.#watch(subject, 'calls')
    for (const subject of this.#approvals.read()) this.#watch(subject, 'approval')
    for (const subject of this.#problems.read()) this.#watch(subject, 'problem')
    for (const subject of this.#tokens.read()) this.#watch(subject, 'token')
    for (const subject of this.#keyUses.read(turn !== undefined)) this.#watch(subject, 'key')
    let left = Math.min(JUDGED_MAX, this.#watched.size)
    for (const [key, watched] of this.#watched) {
      if (left-- === 0) break
      this.#watched.delete(key)
      const verdict = this.#judge(scene, watched)
      // Without a turn, rows that change the verdict may still arrive.
      if (verdict !== undefined || turn === undefined) this.#watched.set(key, watched)
      if (typeof verdict === 'object') this.#follow(watched, verdict, turn)
      else watched.open = undefined
    }
    if (turn !== undefined) void this.#conditions.ask()
  }

  /** Returns how long a client may pause after its node is back. Its pauses double, so none is longer than the outage. */
  #pauseMsOf(entity: EntityVitals | undefined, readyForMs: number): number {
    const { registry, clock } = this.#init
    const beatMs = entity?.beat?.timeMs ?? 0
    const home = entity?.home && registry.vitals.member(entity.home)
    const hasStayed = home?.isServing === true && (home.run ?? Infinity) < beatMs
    return hasStayed ? 0 : Math.min(RECONNECT_MS, clock.wallMs() - readyForMs - beatMs)
  }

  #onLedger(event: AlertEvent): void {
    const { subject, serviceId, type } = event
    const id = parseEntryId(subject)
    if (type === 'tools.changed') this.#watch(subject, 'tools')
    else if (subject.startsWith(CALLS_PREFIX)) this.#watch(subject, 'calls')
    else if (subject.startsWith(APPROVAL_PREFIX)) this.#watch(subject, 'approval')
    else if (subject.startsWith(KEY_PREFIX)) this.#watch(subject, 'key')
    else if (subject.startsWith(TOKEN_PREFIX)) this.#watch(subject, 'token')
    else if (subject.startsWith(PROBLEM_PREFIX) || subject === ACCESS_SUBJECT) this.#watch(subject, 'problem')
    else if (id !== undefined) this.#watch(subject, isServiceId(id) ? 'service' : 'entity')
    if (serviceId === undefined || type !== 'entity.down') return
    const service = this.#watch(serviceId, 'service')
    if (this.#watched.get(`entity ${subject}`)?.hasExpired === true) service.removed = lossOf(event)
  }

  #watch(subject: string, about: Watched['about']): Watched {
    const key = `${about} ${subject}`
    const watched = this.#watched.get(key) ?? { subject, about }
    this.#watched.set(key, watched)
    return watched
  }

  #continueScan(): void {
    const { vitals, catalog, tools } = this.#init.registry
    for (let count = 0; count < SCANNED_MAX && this.#scan !== undefined; count++) {
      const { done, value: id } = this.#scan.next()
      if (done === true) this.#scan = undefined
      else {
        const entity = vitals.entity(id)
        if (isServiceId(id) && catalog.get(id) !== undefined) this.#watch(id, 'service')
        else if (entity !== undefined && !isUp(entity.health)) this.#watch(id, 'entity')
        const implied = entity?.observed && serviceIdOfEntity(entity.record)
        for (const one of implied ? [id, implied] : [id]) if (tools.versions(one).length > 1) this.#watch(one, 'tools')
      }
    }
  }

  #judge(scene: Scene, { subject, about, open, removed, hasExpired }: Watched): Verdict {
    const id = subject as EntityId
    if (about === 'node') return judgeNode(scene, subject as NodeId, this.#problems.outageOf(subject as NodeId))
    if (about === 'calls') return this.#calls.judge(scene, subject)
    if (about === 'approval') return this.#approvals.judge(scene, subject)
    if (about === 'problem') return this.#problems.judge(scene, subject)
    if (about === 'token') return this.#tokens.judge(scene, subject)
    if (about === 'key') return this.#keyUses.judge(subject)
    if (about === 'tools') return this.#approvals.isRequired ? undefined : judgeTools(scene, id)
    if (isServiceId(id)) return judgeService(scene, id, removed)
    const record = scene.vitals.entity(id)?.record
    if (record === undefined ? scene.ledger.latest(id)?.type === 'watcher.down' : isWatcher(record))
      return judgeWatcher(scene, id)
    // After a long outage of all nodes, a dead instance expires before it may be reported.
    const isOwed =
      hasExpired === true && open?.finding.type === 'entity.down' && open.after === scene.ledger.latest(id)?.id
    const isConfirmed = isOwed && this.#conditions.confirm(id)
    if (isOwed && isConfirmed !== false)
      return { ...open.finding, holdMs: isConfirmed && scene.hadTimeToReturn(open.finding.of) ? 0 : Infinity }
    if (hasExpired === true) this.#conditions.forget(id)
    return judgeEntity(scene, id)
  }

  #follow(watched: Watched, finding: Finding, turn: number | undefined): void {
    const { clock } = this.#init
    const nowMs = clock.monotonicMs()
    const latest = this.#ledger.chain(watched.subject, watched.about === 'tools' ? 'tools' : 'state').at(-1)
    const isSame = watched.open?.finding.type === finding.type && watched.open.after === latest?.id
    const open = isSame && watched.open ? watched.open : { finding, after: latest?.id, seenMs: nowMs }
    watched.open = open
    open.finding = finding
    if (turn === undefined || nowMs - open.seenMs < finding.holdMs) return
    open.dueMs ??= nowMs
    if (nowMs - open.dueMs < turn * TURN_MS) return
    const { subject } = watched
    const parts = [finding.type, subject, ...finding.evidence]
    // A second failure can have the evidence of the first, if its later beats were not gossiped.
    const id = idOf('evt', this.#ledger.event(idOf('evt', parts)) === undefined ? parts : [...parts, latest?.id ?? ''])
    const atMs = Math.max(Math.floor(clock.wallMs()), (latest?.atMs ?? 0) + 1)
    const description = finding.describe(clock.wallMs() - (nowMs - open.seenMs))
    this.#ledger.merge({ kind: 'event', id, type: finding.type, subject, atMs, ...description })
  }
}
