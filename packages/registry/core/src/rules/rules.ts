/**
 * All rules of the cluster (Q1, Q2). For each one, a node keeps the changes that no other has replaced. That is mostly one. Several
 * did not see each other, and the stricter of them counts.
 */
import {
  compareText,
  type EntityId,
  type InForce,
  inForceBy,
  isBookkeeping,
  RULE_LIMITS,
  type Rule,
  type RuleKey,
  type RuleKind,
  type RuleName,
  type RuleScope,
  type SignedRule,
  STRICTER,
  type StoredRule,
  storedKeyOf,
} from '@rollcall/protocol'
import { ItemSet } from '../sync/item-set.ts'

interface Slot {
  readonly changes: readonly SignedRule[]
  readonly merged: StoredRule
  /** Undefined if it was taken back. Bookkeeping is decoded at each look-up instead, because there is so much of it. */
  readonly rule: InForce | undefined
}

/** Neither a team nor a kind has a slash. */
const scopeKey = ({ team, service }: RuleScope): string => `${team}/${service}`
const slotKey = ({ kind, isOfAdmin, item }: RuleKey): string => `${kind}/${Number(isOfAdmin)}/${item}`

export const isSameRule = (one: RuleKey, other: RuleKey): boolean =>
  scopeKey(one) === scopeKey(other) && slotKey(one) === slotKey(other)

export class Rules {
  /** The changes in the order of a sync. */
  readonly items: ItemSet<SignedRule> = new ItemSet<SignedRule>()
  /** Grows with each change. Like `size`, `of` and `all`, it leaves out the bookkeeping of nodes. */
  version = 0
  /** Number of rules, with those that are off. */
  size = 0
  readonly #byId = new Map<EntityId, SignedRule>()
  readonly #scopes = new Map<string, Map<string, Slot>>()
  readonly #bookkeeping = new Map<string, Map<string, Slot>>()
  readonly #ofTeam = new Map<string, number>()

  /** Returns the changes that this one has replaced, or undefined if it is known or was itself replaced. */
  add(change: SignedRule): readonly SignedRule[] | undefined {
    const [groups, group] = this.#placeOf(change)
    const slots = groups.get(group) ?? new Map<string, Slot>()
    const held = slots.get(slotKey(change))?.changes ?? []
    if (held.some(({ id, replaces }) => id === change.id || replaces.includes(change.id))) return undefined
    const replaced = held.filter(({ id }) => change.replaces.includes(id))
    const changes = [change, ...held.filter((one) => !replaced.includes(one))]
    const merged = strictestOf(change, changes)
    const rule = isBookkeeping(change) ? undefined : inForceBy(merged)
    groups.set(group, slots.set(slotKey(change), { changes, merged, rule }))
    for (const one of replaced) {
      this.items.remove(one)
      this.#byId.delete(one.id)
    }
    this.items.insert(change)
    this.#byId.set(change.id, change)
    if (isBookkeeping(change)) return replaced
    this.version++
    if (held.length === 0) {
      this.size++
      this.#ofTeam.set(change.team, this.countOf(change.team) + 1)
    }
    return replaced
  }

  /** Returns undefined unless the rule is in force. */
  get<Name extends RuleName>(name: Name): InForce<Extract<Rule, Pick<Name, 'kind'>>> | undefined {
    const slot = this.#slot(storedKeyOf(name))
    return (slot && (slot.rule ?? inForceBy(slot.merged))) as InForce<Extract<Rule, Pick<Name, 'kind'>>> | undefined
  }

  /** Returns those that are in force. */
  of(scope: RuleScope): readonly InForce[] {
    return [...(this.#scopes.get(scopeKey(scope))?.values() ?? [])].flatMap(({ rule }) => rule ?? [])
  }

  *all(): Generator<InForce> {
    for (const slots of this.#scopes.values()) for (const { rule } of slots.values()) if (rule) yield rule
  }

  /** Returns what the changes of a rule amount to, also if that has taken it back. */
  merged(key: RuleKey): StoredRule | undefined {
    return this.#slot(key)?.merged
  }

  /** Like `size`, it counts those that were taken back. */
  countIn(scope: RuleScope): number {
    return this.#scopes.get(scopeKey(scope))?.size ?? 0
  }

  countOf(team: string): number {
    return this.#ofTeam.get(team) ?? 0
  }

  /** For a kind of bookkeeping. */
  countOfKind(kind: RuleKind): number {
    return this.#bookkeeping.get(kind)?.size ?? 0
  }

  /** Returns the places of the records that `count` new ones must replace to stay within their limit. */
  oldestRecords(count: number): readonly string[] {
    const surplus = this.countOfKind('record') + count - RULE_LIMITS.recordsMax
    if (surplus <= 0) return []
    const records = Array.from(this.#bookkeeping.get('record')?.values() ?? [], ({ merged }) => merged)
    return records
      .sort((one, other) => one.timeMs - other.timeMs)
      .slice(0, surplus)
      .map(({ item }) => item)
  }

  /** Returns the changes that no other has replaced. */
  changes(): readonly SignedRule[] {
    return [...this.#byId.values()]
  }

  change(id: EntityId): SignedRule | undefined {
    return this.#byId.get(id)
  }

  /** Returns what the next change of this rule replaces, and the time that it must not precede. */
  predecessors(key: RuleKey): { readonly ids: readonly EntityId[]; readonly latestMs: number } {
    const held = this.#slot(key)?.changes ?? []
    const earlier = held.flatMap(({ replaces }) => replaces.map((id, age) => ({ id, age })))
    const ids = new Set([...held, ...earlier.sort((one, other) => one.age - other.age)].map(({ id }) => id))
    return { ids: [...ids].slice(0, RULE_LIMITS.replacedMax), latestMs: Math.max(0, ...held.map((one) => one.timeMs)) }
  }

  #slot(key: RuleKey): Slot | undefined {
    const [groups, group] = this.#placeOf(key)
    return groups.get(group)?.get(slotKey(key))
  }

  #placeOf(key: RuleKey): readonly [groups: Map<string, Map<string, Slot>>, group: string] {
    return isBookkeeping(key) ? [this.#bookkeeping, key.kind] : [this.#scopes, scopeKey(key)]
  }
}

const strictestOf = (first: SignedRule, changes: readonly SignedRule[]): StoredRule => {
  if (changes.length === 1) return first
  const strict = changes.filter(({ kind, isOn }) => isOn === (STRICTER[kind] === 'on'))
  const [latest = first, ...others] = (strict.length > 0 ? strict : changes).toSorted(
    (one, other) => other.timeMs - one.timeMs || compareText(one.id, other.id),
  )
  const permitted = others.map(({ values }) => new Set(values))
  return { ...latest, values: latest.values.filter((value) => permitted.every((set) => set.has(value))) }
}
