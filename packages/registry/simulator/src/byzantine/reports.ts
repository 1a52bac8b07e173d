/** Reports of a Byzantine peer (V4). */
import { FEATURE_NAMES, type NodeId, type Report } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { pick } from '../random.ts'

/** Agrees to found a cluster and to purge everything at once, so that only the other nodes decide about both. */
export const AGREEING_REPORT: Report = {
  run: 1,
  ready: false,
  isFounding: true,
  isLeaving: true,
  isPrivate: false,
  isOpenToAll: true,
  access: [],
  hasPolicy: false,
  supported: FEATURE_NAMES,
  used: [],
  settings: [],
  dueMs: Number.MAX_SAFE_INTEGER,
  purgedMs: 0,
  dormant: 0,
  keepsUntilMs: 0,
  lacksDormant: false,
  members: 0,
  missing: [],
  duplicates: [],
  rules: new Uint8Array(),
  model: '',
  expiringTokens: [],
  tokenless: [],
  unconnected: [],
  problems: [],
  withOtherEntries: [],
  withOtherRules: [],
}

/** Returns a report in which about a third of the items are lies. */
export const falseReport = (random: SeededRandom, nodes: readonly NodeId[], trueMs: number): Report => {
  const someTime = (): number => pick(random, [0, Math.floor(trueMs), Number.MAX_SAFE_INTEGER])
  const lies: Partial<Report> = {
    run: random.below(3),
    ready: true,
    isFounding: false,
    isLeaving: false,
    isPrivate: false,
    isOpenToAll: true,
    access: [],
    hasPolicy: false,
    supported: [],
    used: pick(random, [FEATURE_NAMES, ['invented']]),
    settings: [['heartbeat.interval_seconds', 1]],
    dueMs: someTime(),
    purgedMs: someTime(),
    dormant: 1 + random.below(1_000),
    keepsUntilMs: someTime(),
    lacksDormant: false,
    members: 1_000,
    missing: [pick(random, nodes)],
    duplicates: [pick(random, nodes)],
  }
  return { ...AGREEING_REPORT, ...Object.fromEntries(Object.entries(lies).filter(() => random.next() < 1 / 3)) }
}
