/**
 * Central state machine of the registry.
 *
 * All events (beats, operations of owners, entries from peers, timers) are processed here, and effects are returned as
 * data. This file has no `await`, no clock, no randomness and no I/O, so the simulator runs the production code.
 * Signatures are verified before; the step checks permissions and order.
 *
 * Invariants:
 * 1. Only functions in `liveness` make an entity active or inactive (L1), unless an admin takes it out of routing (P4d).
 * 2. An entity becomes active only by a beat that it signed (I3).
 * 3. All changes of entries, including local ones, go through `merge` (M8).
 */

import type { Delta, EntryDelta, NodeId, Status } from '@rollcall/protocol'
import { ruleOf } from '@rollcall/protocol'
import { dormantEnd, dropDormant, takeDormant } from './admission/purge.ts'
import { rejectionOf } from './admission/rejection.ts'
import { forgetNode, queueRemovals } from './admission/removal.ts'
import { keepUntil, noteUse } from './admission/unused.ts'
import { featuresOfDecision, featuresOfRule, knownFeatures, useFeature } from './cluster/features.ts'
import { keepHead, saveMember } from './cluster/save-member.ts'
import type { Effects } from './engine/effects.ts'
import type { OperationInput, RegistryInput } from './engine/events.ts'
import { StepContext, type StepEnv } from './engine/step-context.ts'
import { processBeat, receiveBeat, receiveSilence } from './heartbeats/beats.ts'
import { changeConnections, receiveSuspicion } from './heartbeats/suspicion.ts'
import { endWrongClock, flush, tick } from './housekeeping.ts'
import { developerOperation } from './operations/developer-operations.ts'
import { nameOperation } from './operations/name-operations.ts'
import { deregister, type OperationResult, register, update } from './operations/operations.ts'
import { serviceOperation } from './operations/service-operations.ts'
import { admissionOf, changeIn, changesOfDecision } from './state/records.ts'
import { delRule, putDecision, putOldData, putRule, putSynced } from './state/rows.ts'
import type { RegistryState } from './state/state.ts'

type Input<T extends RegistryInput['type']> = Extract<RegistryInput, { type: T }>

/** Processes `events` in order and changes `state`. Never throws on decoded input. */
export const step = (state: RegistryState, events: readonly RegistryInput[], env: StepEnv): Effects => {
  const context = new StepContext(state, env)
  extendAfterStall(context)
  endWrongClock(context)
  for (const event of events) processEvent(context, event)
  return context.finish()
}

const processEvent = (context: StepContext, event: RegistryInput): void => {
  switch (event.type) {
    case 'beat': {
      const outcome = processBeat(context, event)
      const entity = context.state.entities.get(event.id)
      const status: Status = entity !== undefined && context.state.shownNow(entity) === 'active' ? 'active' : 'inactive'
      context.answers.push({ token: event.token, kind: 'beat', outcome, status })
      return
    }
    case 'register':
      return answer(context, event, register(context, event.operation, event.contents))
    case 'update':
      return answer(context, event, update(context, event))
    case 'deregister':
      return answer(context, event, deregister(context, event))
    case 'developer':
      return answer(context, event, developerOperation(context, event))
    case 'name':
      return answer(context, event, nameOperation(context, event))
    case 'service':
      return answer(context, event, serviceOperation(context, event))
    case 'connections':
      return changeConnections(context, event)
    case 'deltas':
      for (const delta of event.deltas) processDelta(context, delta, event)
      return
    case 'status':
      // The status may have waited while the operator removed the node (C3).
      if (context.state.decisions.voids(event.origin, event.certifiedAtMs)) return
      receiveStatus(context, event)
      return endWrongClock(context)
    case 'report':
      return receiveReport(context, event)
    case 'duplicate_node':
      return context.state.members.noteDuplicate(event.node, context.monotonicMs)
    case 'new_key':
      return context.state.members.noteNewKey(event.node)
    case 'ready':
      return becomeReady(context)
    case 'drop_dormant':
      for (const id of event.ids) dropDormant(context, id)
      return
    case 'synced':
      return completeSync(context, event)
    case 'decision':
      return addDecision(context, event)
    case 'rules':
      return addRules(context, event)
    case 'change':
      return context.record(event.change)
    case 'forget':
      return forgetGone(context, event.node)
    case 'tick':
      return tick(context)
    case 'flush':
      return flush(context, event)
  }
}

const receiveStatus = (context: StepContext, event: Input<'status'>): void => {
  const { state, monotonicMs, notices } = context
  const { origin, status, isConnected } = event
  const known = state.members.rewrittenHead(origin, status, monotonicMs)
  if (known !== undefined)
    notices.push({ type: 'audit_rewritten', peer: origin, link: status.audit.number, knownLink: known.number })
  const before = state.members.get(origin)
  const isFirst = before?.name === undefined
  if (before !== undefined && state.members.isNewer(origin, status)) keepHead(context, before, status)
  changeMember(context, origin, () => state.members.receiveStatus(origin, status, { monotonicMs, isConnected }))
  if (!isFirst || state.isEdge() || state.members.get(origin) === undefined) return
  context.copy(admissionOf(origin, status.name), event.certifiedAtMs)
  // A node announces only the links that are on its disk.
  context.durable = true
}

const receiveReport = (context: StepContext, { peer, report }: Input<'report'>): void => {
  // The report may have waited while the operator removed the node (C3). One that was invited again is added by its status.
  if (context.state.decisions.voids(peer, 0) && context.state.members.get(peer) === undefined) return
  changeMember(context, peer, () => context.state.members.receiveReport(peer, report, context.monotonicMs))
  keepUntil(context, report.keepsUntilMs)
  for (const feature of knownFeatures(report.used)) useFeature(context, feature)
}

/** Stores a new member, or its new features or name, at once. After a crash this node must still miss it. */
const changeMember = (context: StepContext, id: NodeId, change: () => void): void => {
  const detailsOf = (): string | undefined => {
    const member = context.state.members.get(id)
    return member === undefined ? undefined : `${member.supported} ${member.name} ${member.hasOldKey} ${member.isEdge}`
  }
  const before = detailsOf()
  change()
  const member = context.state.members.get(id)
  if (member !== undefined && detailsOf() !== before) saveMember(context, member)
}

/**
 * Stores a decision of the operator permanently (C3). The runtime applies its effect on nodes, the following ticks that
 * on entries.
 */
const addDecision = (context: StepContext, { decision, changes }: Input<'decision'>): void => {
  if (context.state.decisions.has(decision.id)) return
  if (changes !== undefined) for (const change of changes) context.record(change, decision.issuedAtMs)
  else for (const change of changesOfDecision(context.state, decision)) context.copy(change, decision.issuedAtMs)
  context.state.decisions.add(decision)
  context.store.push(putDecision(decision))
  for (const feature of featuresOfDecision(decision)) useFeature(context, feature)
  context.durable = true
  context.notices.push({ type: 'decision', decision })
  queueRemovals(context, decision)
  if (context.state.removals.length > 0) context.isUnfinished = true
}

const addRules = (context: StepContext, { rules, changes }: Input<'rules'>): void => {
  for (const change of rules) {
    const replaced = context.state.rules.add(change)
    if (replaced === undefined) continue
    context.store.push(putRule(change), ...replaced.map(delRule))
    const rule = ruleOf(change)
    context.state.decisions.tokens.applyRule(rule)
    for (const one of replaced) context.state.decisions.tokens.dropRule(ruleOf(one))
    const unrouted = context.state.unrouted.applyRule(rule, change.timeMs)
    if (unrouted !== undefined && context.state.entities.has(unrouted)) context.touch(unrouted, 'revoked')
    for (const feature of ['rules', ...featuresOfRule(rule)] as const) useFeature(context, feature)
    if (changes === undefined) context.copy(changeIn(rule), change.timeMs)
    context.durable = true
  }
  // The records come first. By their times, a reader tells that a copy is of the same change.
  for (const [at, change] of (changes ?? []).entries()) context.record(change, rules[at]?.timeMs)
}

const forgetGone = (context: StepContext, node: NodeId): void => {
  const { members } = context.state
  const member = members.get(node)
  if (member === undefined || members.state(member, context.monotonicMs) !== 'dead') return
  forgetNode(context, node)
  context.durable = true
}

/** Returns the result to the caller. Successful operations must be durable first. */
const answer = (context: StepContext, { token, change }: OperationInput, result: OperationResult): void => {
  if (result.ok) {
    context.durable = true
    context.record(change, result.value.timeMs)
  }
  const entry = result.ok ? context.state.entities.get(result.value.id)?.entry : undefined
  context.answers.push({ token, kind: 'operation', result, entry })
}

const processDelta = (context: StepContext, delta: Delta, event: Input<'deltas'>): void => {
  if (delta.kind === 'entry') return mergeEntry(context, delta, event)
  // A wrong clock cannot determine the age of beats (C6). They are requested again once the clock is correct.
  if (context.isClockWrong()) return
  if (delta.kind === 'beat') receiveBeat(context, delta, event)
  else if (delta.kind === 'suspicion') receiveSuspicion(context, delta, event.source)
  else if (event.source === 'gossip') receiveSilence(context, delta)
}

/** Merges an entry of a peer unless it must be rejected. */
const mergeEntry = (context: StepContext, delta: EntryDelta, { from, source }: Input<'deltas'>): void => {
  const end = dormantEnd(context, delta.entry)
  // In a sync, the peer asks for dormant tombstones itself. The tombstone would also end a backdated entry that this node holds.
  if (end !== undefined && source === 'gossip' && !context.state.entities.has(delta.id)) context.answerWith(end)
  const reason = end === undefined ? rejectionOf(context, delta) : 'deregistered'
  // A dormant tombstone needs no capacity.
  if ((reason === undefined || reason === 'full') && takeDormant(context, delta.entry)) return
  if (reason !== undefined) {
    context.notices.push({ type: 'rejected', id: delta.id, from, reason })
    if (reason === 'from_future' || reason === 'incomplete') context.state.members.markRejected(from)
    return
  }
  context.join(delta.entry, 'owner', { own: false })
  if (delta.beat !== undefined) noteUse(context, delta.entry, delta.beat)
}

const completeSync = (context: StepContext, { peer }: Input<'synced'>): void => {
  // A rejected entry is missing here, so the sync is incomplete and does not make an empty node ready (S4).
  if (context.state.members.takeRejected(peer)) {
    context.state.caughtUpWith.delete(peer)
    context.notices.push({ type: 'sync_rejected', peer, ready: context.state.ready })
    return
  }
  if (!context.state.ready) context.state.caughtUpWith.add(peer)
}

const becomeReady = ({ state, store, notices }: StepContext): void => {
  if (state.ready) return
  // The store keeps the order of batches, so this row never survives a crash without the entries.
  if (state.isNew) store.push(putSynced(true))
  if (state.hasOldData) store.push(putOldData(false))
  state.hasOldData = false
  state.ready = true
  state.isNew = false
  notices.push({ type: 'ready', syncedPeers: state.caughtUpWith.size })
}

/** After a long stall, a busy node needs seconds to fetch the missed beats, however short the interval is. */
const CATCH_UP_MS = 10_000

/**
 * Extends deadlines after a stall (L5). Steps run at least once per tick, so a much longer gap means that this process
 * was blocked and may have missed beats.
 */
const extendAfterStall = (context: StepContext): void => {
  const { state } = context
  const gapMs = context.monotonicMs - state.lastStepMs
  state.lastStepMs = context.monotonicMs
  if (gapMs <= 4 * state.settings.tickMs) return
  const lateMs = gapMs - state.settings.tickMs
  state.deadlines.extendAll(lateMs)
  const { intervalMs, thresholdMs } = state.settings
  const holdMs = lateMs > thresholdMs / 2 ? Math.max(intervalMs, CATCH_UP_MS) : intervalMs
  // After a shorter stall, missed gossip is still in the socket buffers.
  if (lateMs > intervalMs) state.holdLeases(context.monotonicMs + holdMs)
  state.members.excludeStall(lateMs)
  if (state.clockWrongSinceMs !== undefined) state.clockWrongSinceMs += lateMs
  context.notices.push({ type: 'late', lateMs })
}
