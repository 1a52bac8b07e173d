/**
 * What a node tells each connected peer about itself (V4). Unlike the status, a report can grow: it is a list of named
 * items, and a reader skips those that it does not know. The connection authenticates it.
 */
import { decodeWith, type Encodable, encode, type Reader } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import type { Result } from '../errors/result.ts'
import type { NodeId } from '../signing/ids.ts'

/**
 * What a node announces that it supports (V5). A node refuses a member that lacks one of its features, so no name may go.
 * Every supported version has all of these but `NEW_FEATURES`.
 */
export const FEATURE_NAMES = [
  'unknown_fields',
  'purge',
  'services',
  'suspects',
  'contents',
  'tokens',
  'teams',
  'rules',
  'records',
  'policy',
  'keys',
  'unrouting',
  'guards',
  'narrow_tokens',
  'lasting_tasks',
  'failing',
] as const
export type Feature = (typeof FEATURE_NAMES)[number]

/** The previous release lacks these, so their first use waits until all members have them. */
export const NEW_FEATURES: readonly Feature[] = ['failing']

/** Something that is wrong with the cluster (S6). It carries its own words, so a node can show a kind that it does not know. */
export interface Problem {
  readonly kind: string
  /** An error makes the cluster unhealthy, and a warning does not. */
  readonly severity: 'error' | 'warning'
  /** The same at all nodes, and for as long as the problem lasts. */
  readonly key: string
  /** The members that it is about. Empty if it is about the cluster as a whole. */
  readonly nodes: readonly NodeId[]
  readonly text: string
  readonly remedy: string
  readonly sinceMs: number
}

export interface Report {
  /** Number of the process, as in its status. */
  readonly run: number
  readonly ready: boolean
  /** The node has never synced, and reaches every node that it knows (S4b). */
  readonly isFounding: boolean
  /** The node drains or stops, and its agents move to other nodes (U5). */
  readonly isLeaving: boolean
  /** Features that the node supports, and those that its cluster uses. Both may have names of later versions. */
  readonly supported: readonly string[]
  readonly used: readonly string[]
  /** Settings that must be equal on all nodes, by name, in milliseconds. */
  readonly settings: readonly (readonly [name: string, ms: number])[]
  /** The node agrees to purge the tombstones before this time (T4a). */
  readonly dueMs: number
  /** The node has purged the tombstones before this time. */
  readonly purgedMs: number
  /** Registrations up to this time are from store format 1 and never expire as unused (B2). */
  readonly keepsUntilMs: number
  /** Number of purged tombstones. */
  readonly dormant: number
  /** The node is still fetching the purged tombstones of its peers (T6). */
  readonly lacksDormant: boolean
  /** Number of other members that the node knows. */
  readonly members: number
  /** Members from which the node receives no status. */
  readonly missing: readonly NodeId[]
  /** Full members whose status reaches this full node only through others (S3d). */
  readonly unconnected: readonly NodeId[]
  /** Ids of the tokens that the node has seen lately, and that expire soon. */
  readonly expiringTokens: readonly string[]
  /** Members whose key two processes use. */
  readonly duplicates: readonly NodeId[]
  /** The node requires a token for reads (P5). */
  readonly isPrivate: boolean
  /** The node accepts registrations of anyone. */
  readonly isOpenToAll: boolean
  /** Fingerprint of its rules, or empty if it has none (Q3). */
  readonly rules: Uint8Array
  /** Fingerprint of the sentence encoder that the node has loaded, or empty (F1i). */
  readonly model: string
  /** The node holds a policy of the cluster (P9). */
  readonly hasPolicy: boolean
  /** Fingerprints of its own settings for access, by name (P5). */
  readonly access: readonly (readonly [name: string, fingerprint: number])[]
  /** Addresses that the node has lately refused for lack of a token. */
  readonly tokenless: readonly string[]
  /** The problems that only this node can know of, the errors first (S6). */
  readonly problems: readonly Problem[]
  /** Members whose entries have differed from those of the node for longer than an exchange takes (S3). */
  readonly withOtherEntries: readonly NodeId[]
  /** The same for rules and decisions. */
  readonly withOtherRules: readonly NodeId[]
}

export const REPORT_BYTES_MAX: number = 128 * 1024
export const REPORT_ADDRESSES_MAX = 20
export const REPORT_PROBLEMS_MAX = 24
export const PROBLEM_CHARS_MAX = 500
const ITEMS_MAX = 256
const NAME_CHARS_MAX = 64
/** A `Date` cannot show a later time. */
const LATEST_DATE_MS = 8.64e15

interface Item<T> {
  /** Value if a report lacks the item. */
  readonly absent: T
  readonly layout: (value: T) => Encodable
  readonly read: (reader: Reader, name: string) => T
}

export const readFeatures = (reader: Reader, name: string): readonly string[] =>
  reader.list(name, ITEMS_MAX, (items) => items.text('feature', NAME_CHARS_MAX))

const number: Item<number> = { absent: 0, layout: (value) => value, read: (reader, name) => reader.uint(name) }
const flag: Item<boolean> = { absent: false, layout: Number, read: (reader, name) => reader.uint(name, 1) === 1 }
const features: Item<readonly string[]> = { absent: [], layout: (names) => names, read: readFeatures }
const nodes: Item<readonly NodeId[]> = {
  absent: [],
  layout: (ids) => ids,
  read: (reader, name) => reader.list(name, LIMITS.membersMax, (items) => items.nodeId('node')),
}
const settings: Item<Report['settings']> = {
  absent: [],
  layout: (pairs) => pairs,
  read: (reader, name) =>
    reader.list(name, ITEMS_MAX, (items) =>
      items.nested('setting', (pair) => [pair.text('name', NAME_CHARS_MAX), pair.uint('value')] as const),
    ),
}

const readProblem = (reader: Reader): Problem => {
  const problem: Problem = {
    kind: reader.text('kind', NAME_CHARS_MAX),
    severity: flag.read(reader, 'isError') ? 'error' : 'warning',
    key: reader.text('key', PROBLEM_CHARS_MAX),
    nodes: nodes.read(reader, 'nodes'),
    text: reader.text('text', PROBLEM_CHARS_MAX),
    remedy: reader.text('remedy', PROBLEM_CHARS_MAX),
    sinceMs: reader.uint('since', LATEST_DATE_MS),
  }
  reader.skipRest()
  return problem
}
const problems: Item<readonly Problem[]> = {
  absent: [],
  layout: (all) =>
    all.map((one) => [
      one.kind,
      Number(one.severity === 'error'),
      one.key,
      one.nodes,
      one.text,
      one.remedy,
      one.sinceMs,
    ]),
  read: (reader, name) => reader.list(name, REPORT_PROBLEMS_MAX, (items) => items.nested('problem', readProblem)),
}

/** The keys are the names of the items on the wire. Append only. */
const ITEMS: { readonly [K in keyof Report]: Item<Report[K]> } = {
  run: number,
  ready: flag,
  isFounding: flag,
  supported: features,
  used: features,
  settings,
  dueMs: number,
  purgedMs: number,
  keepsUntilMs: number,
  dormant: number,
  lacksDormant: flag,
  members: number,
  missing: nodes,
  duplicates: nodes,
  isLeaving: flag,
  isPrivate: flag,
  isOpenToAll: flag,
  rules: { absent: new Uint8Array(), layout: (digest) => digest, read: (reader, name) => reader.bytes(name, 32) },
  model: { absent: '', layout: (text) => text, read: (reader, name) => reader.text(name, NAME_CHARS_MAX) },
  expiringTokens: {
    absent: [],
    layout: (ids) => ids,
    read: (reader, name) => reader.list(name, LIMITS.tokensMax, (items) => items.text('token', NAME_CHARS_MAX)),
  },
  access: settings,
  hasPolicy: flag,
  tokenless: {
    absent: [],
    layout: (addresses) => addresses,
    read: (reader, name) => reader.list(name, REPORT_ADDRESSES_MAX, (items) => items.text('address', NAME_CHARS_MAX)),
  },
  unconnected: nodes,
  problems,
  withOtherEntries: nodes,
  withOtherRules: nodes,
}
const NAMES = Object.keys(ITEMS) as readonly (keyof Report)[]

const layoutOf = <K extends keyof Report>(report: Report, name: K): Encodable => [
  name,
  ITEMS[name].layout(report[name]),
]

export const encodeReport = (report: Report): Uint8Array => encode([NAMES.map((name) => layoutOf(report, name))])

export const decodeReport = (bytes: Uint8Array): Result<Report> =>
  decodeWith('report', bytes, REPORT_BYTES_MAX, (reader) => {
    const items = reader.list('items', ITEMS_MAX, (list) => list.nestedIfKnown('item', readItem))
    const absent = NAMES.map((name) => [name, ITEMS[name].absent])
    return Object.fromEntries([...absent, ...items.filter((item) => item !== undefined)]) as Report
  })

const readItem = (reader: Reader): readonly [keyof Report, unknown] => {
  const name = reader.kind('item', NAMES)
  return [name, ITEMS[name].read(reader, name)]
}
