/** Decides what a new cluster key keeps, from what one node holds and what the operator has chosen (C10a). */

import { type ClusterToken, Decisions, hasExpired, Policies, Rules } from '@rollcall/core'
import {
  decodeDecision,
  decodeRule,
  isBookkeeping,
  type NodeId,
  type NodeMode,
  OPEN_SETTINGS,
  openEnvelope,
  parseNodeId,
  policyChanges,
  type Result,
  ruleOf,
  type SignedDecision,
  type SignedRule,
  type StoredRule,
  setRule,
  setsRule,
  TOKEN_ID_CHARS,
} from '@rollcall/protocol'
import type { AdminToken } from '../admin-tokens.ts'
import { childrenIn } from './carry-over.ts'
import { digitsOf } from './handover-file.ts'
import { decisionInWords, ruleInWords, tokenInWords } from './words.ts'

export type OwnToken = Omit<AdminToken, 'sha256'>

/** A page of `GET /v1/cluster/control`. Keys, decisions and rules are in base64. */
export interface ControlPage {
  /** If it differs between two pages, they do not fit together. It ignores the bookkeeping of nodes, which never rests. */
  readonly version: number
  readonly decisions: readonly string[]
  readonly rules: readonly string[]
  readonly next?: string
}

/** The first page. */
export interface ControlJson extends ControlPage {
  readonly cluster_key: string
  readonly nodes: readonly {
    readonly id: NodeId
    readonly name: string
    readonly mode: NodeMode
    readonly self: boolean
    readonly connected: boolean
    /** Absent if the node has not answered. */
    readonly own_tokens?: readonly OwnToken[] | undefined
  }[]
  /** Why other nodes may hold more than this one, or could not take a handover. */
  readonly doubts: readonly string[]
  readonly arrivals_ms: Readonly<Record<string, number>>
}

/** Ids as the review shows them. A node can also be given by its name. */
export interface Choices {
  readonly without: readonly string[]
  /** Admin tokens, nodes that the cluster no longer lists, and after a theft the children that stay. */
  readonly keep: readonly string[]
  readonly isStolen?: boolean
}

/** One line of the review. */
export interface ReviewItem {
  readonly kind: 'node' | 'token' | 'team' | 'ban' | 'policy' | 'rule'
  readonly id: string
  readonly text: string
  /** Of a child. */
  readonly parent?: string | undefined
  /** Undefined if it is older than the log of the node, or than the last handover. */
  readonly arrivedAtMs: number | undefined
  readonly isKept: boolean
}

export interface Review {
  readonly clusterKey: Uint8Array
  readonly items: readonly ReviewItem[]
  /** Choices that match no item. */
  readonly unmatched: readonly string[]
  /** All that the node holds. */
  readonly held: { readonly decisions: Decisions; readonly rules: readonly SignedRule[] }
  readonly kept: {
    readonly nodes: readonly NodeId[]
    /** With the children. */
    readonly tokens: readonly ClusterToken[]
    /** Those about teams, bans, removals, revocations and the policy. */
    readonly decisions: readonly SignedDecision[]
    readonly rules: readonly StoredRule[]
  }
}

const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'))
const shortIdOf = ({ id }: { readonly id: string }): string => digitsOf(id).slice(0, TOKEN_ID_CHARS)

/** Skipping what it cannot read would lose it for good. */
const readable = <T>(result: Result<T>): T => {
  if (result.ok) return result.value
  throw new Error(`the node holds something that this command cannot read (${result.message}); use that of its version`)
}

export const reviewOf = (control: ControlJson, choices: Choices, nowMs: number): Review => {
  const { without, keep } = choices
  const decisions = new Decisions()
  for (const text of control.decisions) decisions.add(readable(decodeDecision(bytesOf(text))))
  const rules = control.rules.map((text) => readable(decodeRule(bytesOf(text))))
  for (const rule of rules) decisions.tokens.applyRule(ruleOf(rule))
  const sheet = new Sheet(control, without)
  const nodes = keptNodes(sheet, control, keep)
  const tokens = keptTokens(sheet, { decisions, rules }, choices, nowMs)
  const kept = {
    nodes,
    tokens,
    decisions: keptDecisions(sheet, decisions),
    rules: [...keptRules(sheet, control, rules, decisions), ...childRules({ decisions, rules }, tokens)],
  }
  const known = new Set([...sheet.items.map(({ id }) => id), ...control.nodes.map(({ name }) => name)])
  const unmatched = [...without, ...keep].filter((id) => !known.has(id))
  return { clusterKey: bytesOf(control.cluster_key), items: sheet.items, unmatched, held: { decisions, rules }, kept }
}

class Sheet {
  readonly items: ReviewItem[] = []
  readonly #arrivalsMs: ReadonlyMap<string, number>
  readonly #without: ReadonlySet<string>

  constructor({ arrivals_ms: arrivals }: ControlJson, without: readonly string[]) {
    this.#arrivalsMs = new Map(Object.entries(arrivals))
    this.#without = new Set(without)
  }

  arrivalOf(id: string | undefined): number | undefined {
    return this.#arrivalsMs.get(id ?? '')
  }

  leavesOut(id: string): boolean {
    return this.#without.has(id)
  }

  /** Returns true if the item is kept. */
  add(item: Omit<ReviewItem, 'isKept'>, isWanted = true): boolean {
    const isKept = isWanted && !this.leavesOut(item.id)
    this.items.push({ ...item, isKept })
    return isKept
  }
}

/** A thief can have removed honest nodes, so the operator can name those too. */
const keptNodes = (sheet: Sheet, { nodes }: ControlJson, keep: readonly string[]): readonly NodeId[] => {
  const listed = nodes.filter(({ id, name, mode, self, connected }) => {
    const text = [name, mode === 'edge' && 'an edge node', !self && !connected && 'not connected'].filter(Boolean)
    return sheet.add(
      { kind: 'node', id, text: text.join(', '), arrivedAtMs: sheet.arrivalOf(id) },
      !sheet.leavesOut(name),
    )
  })
  const further = [...new Set(keep)]
    .flatMap((text) => parseNodeId(text) ?? [])
    .filter((id) => !nodes.some((node) => node.id === id))
    .filter((id) => sheet.add({ kind: 'node', id, text: 'not a member now', arrivedAtMs: sheet.arrivalOf(id) }))
  return [...listed.map(({ id }) => id), ...further]
}

const keptTokens = (
  sheet: Sheet,
  { decisions, rules }: Review['held'],
  { keep, isStolen }: Choices,
  nowMs: number,
): readonly ClusterToken[] => {
  const grants = new Map([...decisions.all()].map(({ id, grant }) => [grant?.sha256, id]))
  const storedMs = new Map(childrenIn(rules).map(({ child, timeMs }) => [child.id, timeMs]))
  const add = (token: ClusterToken, isWanted: boolean): boolean => {
    const { id, sha256, child } = token
    const arrivedAtMs = child === undefined ? sheet.arrivalOf(grants.get(sha256)) : storedMs.get(id)
    return sheet.add(
      { kind: 'token', id, parent: child?.parentId, text: tokenInWords(token, decisions), arrivedAtMs },
      isWanted,
    )
  }
  const live = decisions.tokens.list().filter((token) => !hasExpired(token, nowMs))
  const byParent = Map.groupBy(live, ({ child }) => child?.parentId)
  return (byParent.get(undefined) ?? []).flatMap((token) => {
    const isKept = add(token, !token.scopes.includes('admin') || keep.includes(token.id))
    const children = (byParent.get(token.id) ?? []).filter((one) =>
      add(one, isKept && (!isStolen || keep.includes(one.id))),
    )
    return isKept ? [token, ...children] : []
  })
}

/**
 * Revokes each child that does not stay, so that watchers delete its accounts. One whose parent an earlier handover has dropped
 * is left out, which frees its place.
 */
const childRules = ({ decisions, rules }: Review['held'], kept: readonly ClusterToken[]): readonly StoredRule[] => {
  const keptIds = new Set(kept.map(({ id }) => id))
  const counting = childrenIn(rules).filter(({ child }) => decisions.tokens.get(child.id)?.child !== undefined)
  const onePerChild = new Map(counting.map((one) => [one.child.id, one]))
  return Array.from(onePerChild, ([id, { rule, timeMs }]) => ({
    ...setRule({ ...rule, isRevoked: !keptIds.has(id) }),
    timeMs,
  }))
}

/** A watcher that is down must still learn of a revocation, so that outlasts its token by one handover. */
const isRecent = ({ tokens }: Decisions, tokenId: string): boolean => tokens.get(tokenId) !== undefined

const keptDecisions = (sheet: Sheet, decisions: Decisions): readonly SignedDecision[] => {
  const all = [...decisions.all()].sort((one, other) => one.issuedAtMs - other.issuedAtMs)
  const add = (decision: SignedDecision, kind: ReviewItem['kind'], text: string): boolean =>
    sheet.add({ kind, id: shortIdOf(decision), text, arrivedAtMs: sheet.arrivalOf(decision.id) })
  // Without the policy of a thief, the one that it has replaced counts again.
  const policies = new Policies()
  for (const decision of all) if (!sheet.leavesOut(shortIdOf(decision))) policies.apply(decision)
  return all.filter((decision) => {
    const { id, team, subjects, policy, tokenId } = decision
    if (tokenId !== undefined) return isRecent(decisions, tokenId)
    if (team !== undefined || subjects.length > 0)
      return add(decision, team ? 'team' : 'ban', decisionInWords(decision))
    if (policy !== undefined && sheet.leavesOut(shortIdOf(decision))) return add(decision, 'policy', 'a policy')
    const settings = policies.current.find((one) => one.id === id)?.settings
    if (settings === undefined) return false
    const texts = policyChanges(OPEN_SETTINGS, settings).flatMap(({ change, text }) => (change === 'add' ? text : []))
    return add(decision, 'policy', texts.join('; ') || 'open to everyone')
  })
}

/** The time of a rule is that of the node which has set it or carried it over, so the review names that node. */
const keptRules = (
  sheet: Sheet,
  { nodes }: ControlJson,
  changes: readonly SignedRule[],
  decisions: Decisions,
): readonly StoredRule[] => {
  const rules = new Rules()
  for (const change of changes) {
    const rule = ruleOf(change)
    if (rule.kind === 'child') continue
    if (rule.kind === 'revoked_token' && !isRecent(decisions, rule.tokenId)) continue
    if (rule.kind !== 'revoked_token' && setsRule(change) && !isBookkeeping(change)) {
      const { origin } = readable(openEnvelope(change.bytes))
      const signer = nodes.find(({ id }) => id === origin)?.name ?? 'a former node or key'
      const text = `${ruleInWords(change)}, signed by ${signer}`
      if (!sheet.add({ kind: 'rule', id: shortIdOf(change), text, arrivedAtMs: change.timeMs })) continue
    }
    rules.add(change)
  }
  return [...new Set(rules.changes().flatMap((change) => rules.merged(change) ?? []))]
}
