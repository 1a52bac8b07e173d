/** Restores the state of a node from its store (S4, S5). */

import {
  type Clock,
  type CoreSettings,
  DORMANT_TOTAL_KEY,
  knownFeatures,
  type Log,
  type MemberRow,
  NO_DORMANT,
  OLD_DATA_KEY,
  putClock,
  putOldData,
  putSynced,
  queueVoid,
  RegistryState,
  readBeatRow,
  readClockRow,
  readDormantTotal,
  readEntryRow,
  readFeaturesRow,
  readLinkRow,
  readMemberRow,
  readSyncedRow,
  restoreMember,
  type Store,
} from '@rollcall/core'
import {
  Content,
  decodeDecision,
  decodeRule,
  fillContents,
  fromUtf8,
  type NodeId,
  parseEntryId,
  parseNodeId,
  type Result,
  recordIn,
  ruleOf,
  utf8,
} from '@rollcall/protocol'
import { BoundedEntries } from './bounded-entries.ts'
import { leftJoin } from './left-join.ts'
import { inSlices } from './slices.ts'

export interface RestoreInit {
  readonly self: NodeId
  readonly settings: CoreSettings
  readonly joins: boolean
  readonly store: Store
  readonly clock: Clock
  readonly log: Log
  readonly takeTrust?: (() => boolean) | undefined
}

/** A node that was down for longer may be the copy of an old disk, and has had time to miss a revocation. */
const OLD_DATA_MS = 3_600_000

/** Restores the stored state. Logs and skips unreadable rows; sync restores them. */
export const restoreState = async (init: RestoreInit): Promise<RegistryState> => {
  const { clock } = init
  const members = await readMembers(init)
  const ranAtMs = await readMeta(init, utf8('clock'), readClockRow)
  const state = new RegistryState({
    self: init.self,
    settings: init.settings,
    // Must increase even if the system clock went back.
    run: Math.max(Math.floor(clock.wallMs()), (ranAtMs ?? 0) + 1),
    monotonicMs: clock.monotonicMs(),
    ready: false,
  })
  await restoreInherited(state, init)
  await restoreEntries(state, init)
  await restoreReadiness(state, init, members.length > 0)
  state.dormant.total = (await readMeta(init, DORMANT_TOTAL_KEY, readDormantTotal)) ?? NO_DORMANT
  for (const feature of knownFeatures((await readMeta(init, utf8('features'), readFeaturesRow)) ?? []))
    state.usedFeatures.add(feature)
  // A member was not silent while this node read its store.
  const monotonicMs = clock.monotonicMs()
  for (const { id, row } of members) restoreMember(state, id, row, monotonicMs)
  await noteOldData(state, init, ranAtMs)
  for await (const [, value] of init.store.scan('decision')) {
    const decision = okOrLogged(decodeDecision(value), init.log)
    if (decision !== undefined) state.decisions.add(decision)
  }
  for await (const [, value] of init.store.scan('rule')) {
    const change = okOrLogged(decodeRule(value), init.log)
    if (change === undefined) continue
    state.rules.add(change)
    const rule = ruleOf(change)
    state.decisions.tokens.applyRule(rule)
    const unrouted = state.unrouted.applyRule(rule, change.timeMs)
    const entity = unrouted && state.entities.get(unrouted)
    if (entity !== undefined) state.show(entity)
  }
  queueVoid(state)
  for await (const [, value] of init.store.scan('audit', { reverse: true, limit: 1 })) {
    const link = okOrLogged(readLinkRow(value), init.log)
    if (link !== undefined) state.auditHead = link
  }
  return state
}

/** Decides what the node must wait for (S4). A first sync that was interrupted leaves entries, but not all of them. */
const restoreReadiness = async (state: RegistryState, init: RestoreInit, knowsMembers: boolean): Promise<void> => {
  const stored = await readMeta(init, utf8('synced'), readSyncedRow)
  // An edge node waits for no entries: it fetches the entities that send it heartbeats (F3).
  state.ready = state.isEdge() || !(init.joins || knowsMembers)
  state.isNew = !state.ready && init.joins && !(stored ?? (state.entities.size > 0 || knowsMembers))
  // The store of an edge node must not pass for complete if the node becomes a full one. A node that has always been alone
  // gets no mark: it is still new if it is invited while it is empty.
  const isSynced = !state.isNew && !state.isEdge()
  if (isSynced !== (stored ?? true)) await init.store.write([putSynced(isSynced)], { durable: true })
}

/** Decides whether the node must hear from another one before it serves (S4e). */
const noteOldData = async (state: RegistryState, init: RestoreInit, ranAtMs: number | undefined): Promise<void> => {
  const { store, clock, takeTrust } = init
  const isTrusted = takeTrust?.() === true
  const wasWaiting = (await store.get('meta', utf8(OLD_DATA_KEY))) !== undefined
  // A clock that has gone back cannot tell how long the node was down.
  const isOld = wasWaiting || (ranAtMs !== undefined && Math.abs(clock.wallMs() - ranAtMs) > OLD_DATA_MS)
  const knowsFullNodes = [...state.members.all()].some(({ id }) => !state.isEdge(id))
  state.hasOldData = isOld && !isTrusted && knowsFullNodes && !state.ready && !state.isNew
  if (isOld) await store.write([putOldData(state.hasOldData), putClock(state.run)], { durable: true })
}

/** Restores entries with their heartbeats. If the store exceeds the entry limit, unused entries are left out first (B3). */
const restoreEntries = async (state: RegistryState, { store, log, clock }: RestoreInit): Promise<void> => {
  const entries = new BoundedEntries(state)
  const contents = await readContents(store)
  await leftJoin(store.pages('entry'), store.pages('beat'), ([id, value], beatValue) => {
    const row = readEntryRow(value)
    if (!row.ok) {
      log.error('skipped an unreadable entry in the store; the next sync restores it', { id, reason: row.message })
      return
    }
    const record = recordIn(row.value.delta.entry)
    if (record !== undefined && fillContents(record, (hash) => contents.get(hash)).length > 0 && !state.isEdge()) {
      log.warn('skipped a record whose contents are not in the store; a sync restores it if a peer has them', { id })
      return
    }
    const beat = beatValue === undefined ? undefined : okOrLogged(readBeatRow(beatValue), log)
    // A spread before `beat` would create a hidden class for each entity (decision 014).
    entries.add({ delta: row.value.delta, item: row.value.item, beat }, clock.wallMs())
  })
  state.contents.forgetChanges()
  const unnamed = [...contents.keys()].filter((hash) => state.contents.get(hash) === undefined)
  // Records that were left out still name theirs.
  if (unnamed.length > 0 && entries.leftOut === 0)
    await store.write(
      unnamed.map((hash) => ({ kind: 'del', table: 'content', key: utf8(hash) })),
      { durable: false },
    )
  await inSlices(clock, state.restoreItems(), () => {})
  if (entries.leftOut > 0) {
    log.warn('store exceeds the entry limit (limits.entities); skipped the rest', {
      loaded: state.entities.size,
      leftOut: entries.leftOut,
    })
  }
}

/** A damaged content has another hash, so no record finds it. */
const readContents = async (store: Store): Promise<ReadonlyMap<string, Content>> => {
  const contents = new Map<string, Content>()
  for await (const page of store.pages('content')) {
    for (const [, bytes] of page) {
      const content = new Content(fromUtf8(bytes) ?? '', bytes)
      contents.set(content.hash, content)
    }
  }
  return contents
}

const restoreInherited = async (state: RegistryState, { store, log }: RestoreInit): Promise<void> => {
  for await (const page of store.pages('inherited')) {
    for (const [key, value] of page) {
      const id = parseEntryId(key)
      if (id !== undefined) okOrLogged(state.inherited.restore(id, value), log)
    }
  }
}

const readMembers = async ({ self, store, log }: RestoreInit): Promise<{ id: NodeId; row: MemberRow }[]> => {
  const members: { id: NodeId; row: MemberRow }[] = []
  for await (const [key, value] of store.scan('member')) {
    const id = parseNodeId(fromUtf8(key) ?? '')
    const row = okOrLogged(readMemberRow(value), log)
    // The copy of another node lists this one.
    if (id !== undefined && id !== self && row !== undefined) members.push({ id, row })
  }
  return members
}

const readMeta = async <T>(
  { store, log }: RestoreInit,
  key: Uint8Array,
  read: (value: Uint8Array) => Result<T>,
): Promise<T | undefined> => {
  const value = await store.get('meta', key)
  return value === undefined ? undefined : okOrLogged(read(value), log)
}

const okOrLogged = <T>(result: Result<T>, log: Log): T | undefined => {
  if (result.ok) return result.value
  log.error('skipped an unreadable row in the store', { reason: result.message })
  return undefined
}
