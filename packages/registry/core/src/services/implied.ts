/**
 * Decides to which service an entity belongs (H1). Entities without a declared service form an implied one by their developer and
 * their name. It has no entry, and one slot in a map.
 */

import {
  base16,
  type EntityRecord,
  type Entry,
  isWatcher,
  plainName,
  type ServiceId,
  sha256,
  slugOf,
  utf8,
} from '@rollcall/protocol'
import { LruMap, WideMap } from '@rollcall/utils'
import { earliest } from '../services/claims.ts'

/** The members that the entities of an implied service have in common. */
export type Named = Pick<EntityRecord, 'name' | 'developerId'>

const PREFIX = 'zns:service:'
const SLOT_DIGITS = 8
const HASH_BYTES = 12
const NOT_ASCII = /\P{ASCII}/u
const NONE: readonly never[] = []

/** FNV-1a, cut to a small integer, which needs no memory of its own. Names with one DNS label share it. */
const slotOf = (name: string): number => {
  const plain = plainName(name)
  const text = slugOf(plain) || plain
  let hash = 0x811c9dc5 | 0
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  return hash >>> 2
}

export const impliedKeyOf = ({ name, developerId }: Named): string => `${plainName(name)}\n${developerId ?? ''}`

/** Each look-up by id needs the hash, and a row of a list makes several. */
const recentIds = new LruMap<string, ServiceId>(1_000)

/** The id starts with the slot, so that no map of all ids is needed. */
export const impliedIdOf = (named: Named): ServiceId =>
  recentIds.getOrCompute(`${named.developerId ?? ''}\n${named.name}`, () => {
    const slot = slotOf(named.name).toString(16).padStart(SLOT_DIGITS, '0')
    return (PREFIX + slot + base16(sha256(utf8(impliedKeyOf(named))).subarray(0, HASH_BYTES))) as ServiceId
  })

/** Returns the service of an entity, declared or implied. The entity of a watcher has none. */
export const serviceIdOfEntity = (record: EntityRecord): ServiceId | undefined =>
  isWatcher(record) ? undefined : (record.service?.id ?? impliedIdOf(record))

export const isImplied = (entry: Entry | undefined): entry is EntityRecord =>
  entry?.kind === 'record' && entry.service === undefined && !isWatcher(entry)

/** The entities of one implied service. Most have one. */
export type Namesakes = EntityRecord | Set<EntityRecord>

export const firstOf = (members: Namesakes): EntityRecord =>
  members instanceof Set ? (members.values().next().value as EntityRecord) : members

export const allOf = (members: Namesakes | undefined): readonly EntityRecord[] =>
  members instanceof Set ? [...members] : members === undefined ? NONE : [members]

export class ImpliedServices {
  /** A slot with several services has a map by their keys. */
  readonly #slots = new WideMap<number, Namesakes | Map<string, Namesakes>>((slot) => slot >>> 14)
  /** Keys of the services that share a slot. Thousands of developers can have one name. */
  readonly #keys = new Map<ServiceId, string>()
  /** Entities by their DNS label, if their plain name has another one. `Straße` has `stra-e`, and its plain name `strasse`. */
  readonly #respelled = new Map<string, Set<EntityRecord>>()
  /** Holders of the labels that several services claim. Finding one reads all their entities. */
  readonly #holders = new Map<string, EntityRecord>()

  add(entry: Entry): void {
    if (!isImplied(entry)) return
    this.#noteLabel(entry, 'add')
    const slot = slotOf(entry.name)
    const known = this.#slots.get(slot)
    if (known === undefined) return this.#slots.set(slot, entry)
    const key = impliedKeyOf(entry)
    if (!(known instanceof Map) && impliedKeyOf(firstOf(known)) === key)
      return this.#slots.set(slot, joined(known, entry))
    const shared = known instanceof Map ? known : this.#share(new Map(), known)
    this.#slots.set(slot, this.#share(shared, joined(shared.get(key), entry)))
  }

  #share(slot: Map<string, Namesakes>, members: Namesakes): Map<string, Namesakes> {
    const key = impliedKeyOf(firstOf(members))
    if (!slot.has(key)) this.#keys.set(impliedIdOf(firstOf(members)), key)
    return slot.set(key, members)
  }

  remove(entry: Entry): void {
    if (!isImplied(entry)) return
    this.#noteLabel(entry, 'delete')
    const slot = slotOf(entry.name)
    const known = this.#slots.get(slot)
    if (known instanceof Map) {
      const key = impliedKeyOf(entry)
      if (isEmptied(known.get(key), entry) && known.delete(key)) this.#keys.delete(impliedIdOf(entry))
    }
    if (known instanceof Map ? known.size === 0 : isEmptied(known, entry)) this.#slots.delete(slot)
  }

  #noteLabel(record: EntityRecord, change: 'add' | 'delete'): void {
    if (this.#holders.size > 0) this.#holders.delete(slugOf(record.name))
    if (!NOT_ASCII.test(record.name)) return
    const label = slugOf(record.name)
    if (label === '' || label === slugOf(plainName(record.name))) return
    const records = this.#respelled.get(label) ?? new Set()
    records[change](record)
    if (records.size > 0) this.#respelled.set(label, records)
    else this.#respelled.delete(label)
  }

  /** Returns an entity with the name that has the earliest claim to a DNS label, among those of one or all developers (O6). */
  holderOf(label: string, team?: Named['developerId']): EntityRecord | undefined {
    const [known, respelled] = [this.#slots.get(slotOf(label)), this.#respelled.get(label)]
    const claims = ({ name, developerId }: Named): boolean =>
      (team ?? developerId) === developerId && slugOf(name) === label
    const only = known instanceof Map || respelled !== undefined ? undefined : known && firstOf(known)
    if (only !== undefined && claims(only)) return only
    const find = () => earliest([...servicesIn(known), respelled].flatMap(allOf).filter(claims))
    if (team !== undefined) return find()
    const holder = this.#holders.get(label) ?? find()
    if (holder !== undefined) this.#holders.set(label, holder)
    return holder
  }

  /** Returns the members of the service with this developer and name. */
  of(named: Named): Namesakes | undefined {
    const known = this.#slots.get(slotOf(named.name))
    if (known === undefined || known === named) return known
    const key = impliedKeyOf(named)
    if (known instanceof Map) return known.get(key)
    return impliedKeyOf(firstOf(known)) === key ? known : undefined
  }

  get(id: ServiceId): Namesakes | undefined {
    const slot = Number.parseInt(id.slice(PREFIX.length, PREFIX.length + SLOT_DIGITS), 16)
    const known = this.#slots.get(slot)
    if (known instanceof Map) return known.get(this.#keys.get(id) ?? '')
    return known && impliedIdOf(firstOf(known)) === id ? known : undefined
  }

  /** Returns one member of each service with this name, of one or all developers. */
  named(name: string, team?: Named['developerId']): readonly EntityRecord[] {
    if (team !== undefined) return [this.of({ name, developerId: team }) ?? []].flat().map(firstOf)
    const wanted = plainName(name)
    return servicesIn(this.#slots.get(slotOf(name)))
      .map(firstOf)
      .filter((one) => plainName(one.name) === wanted)
  }

  /** Yields one member of each service. */
  *all(): Generator<EntityRecord> {
    for (const known of this.#slots.values()) for (const members of servicesIn(known)) yield firstOf(members)
  }
}

const servicesIn = (known: Namesakes | Map<string, Namesakes> | undefined): readonly Namesakes[] =>
  known instanceof Map ? [...known.values()] : known === undefined ? NONE : [known]

const joined = (members: Namesakes | undefined, record: EntityRecord): Namesakes =>
  members === undefined ? record : (members instanceof Set ? members : new Set([members])).add(record)

const isEmptied = (members: Namesakes | undefined, record: EntityRecord): boolean =>
  members === record || (members instanceof Set && members.delete(record) && members.size === 0)
