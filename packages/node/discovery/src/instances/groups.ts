/**
 * Keeps the catalog's answers about names at hand, because DNS, Consul and Traefik ask for them at a high rate.
 *
 * A group is a set of entities that share requests: the instances of a declared service, the other entities with one display
 * name, those of them that one team owns, or a single entity with a bound name. Its key never changes. Short names, such as
 * `checkout` and `checkout.shop`, point to one group each.
 */
import { type Catalog, type EntityView, isRouted } from '@rollcall/core'
import { type EntityId, slugOf } from '@rollcall/protocol'
import { idsOfLabel, isIdLabel, labelOfId, labelOfName, labelOfService } from './labels.ts'

export type NameCatalog = Pick<Catalog, 'resolve' | 'holderOf' | 'subscribe'>

/** The place of an entity. Each change of the entity replaces it. */
export interface Member {
  readonly id: EntityId
  readonly name: string
  /** Key of the group of its service or display name. */
  readonly group: string
  /** Its display name as a label; empty for an instance. */
  readonly slug: string
  /** If this changes, the catalog may give its names to another holder. */
  readonly claimMs: number
  /** Other short names that may point to one of its groups. */
  readonly names: readonly string[]
  /** Keys of its further groups. */
  readonly ownGroups: readonly string[]
}

export interface ActiveGroup {
  readonly members: Map<EntityId, Member>
  /** Differs after each change of a member, also from the versions of other groups. */
  version: number
}

/** Reports that a short name points to another group. */
export type OnMoved = (name: string, from: string | undefined, to: string | undefined) => void

const NONE: readonly never[] = []

export class Groups {
  readonly #catalog: NameCatalog
  readonly #onMoved: OnMoved
  readonly #members = new Map<EntityId, Member>()
  readonly #active = new Map<string, ActiveGroup>()
  readonly #targets = new Map<string, string>()
  readonly #shortNames = new Map<string, readonly string[]>()
  #version = 0

  constructor(catalog: NameCatalog, onMoved: OnMoved) {
    this.#catalog = catalog
    this.#onMoved = onMoved
  }

  /** Returns the key of the group that a name reaches. */
  resolve(name: string): string {
    return this.#targets.get(name) ?? name
  }

  /** Returns the names under which a group is listed, in the order of their length. */
  namesOf(group: string): readonly string[] {
    const names = this.#shortNames.get(group) ?? NONE
    return names.length > 0 || isOwnGroup(group) ? names : [group]
  }

  /** Returns the keys of the groups of an entity. */
  groupsOf(id: EntityId): readonly string[] {
    return groupsOf(this.#members.get(id))
  }

  active(group: string): ActiveGroup | undefined {
    return this.#active.get(group)
  }

  /** Sets the current state of an entity; undefined if it is gone. */
  set(id: EntityId, entity: EntityView | undefined): void {
    const before = this.#members.get(id)
    const after = entity && memberOf(entity, before)
    if (after === undefined) this.#members.delete(id)
    else this.#members.set(id, after)
    const isSameClaim =
      before?.group === after?.group && before?.slug === after?.slug && before?.claimMs === after?.claimMs
    const active = entity !== undefined && isRouted(entity) ? after : undefined
    const kept = groupsOf(active)
    for (const group of groupsOf(before)) if (!kept.includes(group)) this.#deactivate(group, id)
    if (active !== undefined) for (const group of kept) this.#activate(group, active)
    // Most events change only the status. A change of the owner needs a new registration.
    if (isSameClaim && before?.names === NONE && after?.names === NONE) return
    // A name of a group without members may have moved without an event about one.
    const held = (after && this.#shortNames.get(after.group)) ?? NONE
    for (const name of new Set([...shortNamesOf(before), ...shortNamesOf(after), ...held])) this.#review(name)
  }

  /** Notes that a service was created, changed or removed. It can hold its name without any instance. */
  setService(service: { readonly id: string; readonly name: string }, handle: string | undefined): void {
    for (const name of [
      ...namesOfService(service.name, handle),
      ...(this.#shortNames.get(labelOfService(service)) ?? NONE),
    ])
      this.#review(name)
  }

  /** Looks up the holder of a short name again. */
  #review(name: string): void {
    const [from, to] = [this.#targets.get(name), this.#holderOf(name)]
    if (from === to) return
    if (from !== undefined) {
      const rest = (this.#shortNames.get(from) ?? NONE).filter((other) => other !== name)
      if (rest.length === 0) this.#shortNames.delete(from)
      else this.#shortNames.set(from, rest)
      this.#targets.delete(name)
    }
    if (to !== undefined) {
      this.#shortNames.set(to, [name].concat(this.#shortNames.get(to) ?? NONE).sort(byLength))
      this.#targets.set(name, to)
    }
    this.#onMoved(name, from, to)
  }

  #holderOf(shortName: string): string | undefined {
    const [name = '', handle] = shortName.includes('.') ? shortName.split('.') : [shortName]
    if (isIdLabel(shortName) && this.#ownerOfIdLabel(name) !== undefined) return ownGroup(name)
    if (handle === undefined) {
      const holder = this.#catalog.holderOf(name)
      if (holder?.kind === 'service') return labelOfService(holder)
      const member = holder && this.#members.get(holder.id)
      return member?.name === holder?.name ? member?.group : holder && labelOfName(holder.name)
    }
    const { services, bound } = this.#catalog.resolve({ handle, name })
    if (bound !== undefined) return ownGroup(labelOfId(bound.id))
    const [service] = services
    return service && (service.declared ? labelOfService(service) : teamGroup(labelOfName(service.name), handle))
  }

  #ownerOfIdLabel(label: string): Member | undefined {
    return idsOfLabel(label)
      .map((id) => this.#members.get(id))
      .find((member) => member?.names.includes(label))
  }

  #activate(key: string, member: Member): void {
    const group = this.#active.get(key) ?? { members: new Map<EntityId, Member>(), version: 0 }
    this.#active.set(key, group)
    group.members.set(member.id, member)
    group.version = ++this.#version
  }

  #deactivate(key: string, id: EntityId): void {
    const group = this.#active.get(key)
    if (group?.members.delete(id) !== true) return
    group.version = ++this.#version
    if (group.members.size === 0) this.#active.delete(key)
  }
}

const memberOf = ({ id, record, developerHandle: handle }: EntityView, before: Member | undefined): Member => {
  const { service, bindings, nameClaimMs: claimMs } = record
  const known = service === undefined && before?.name === record.name && before.slug !== '' ? before : undefined
  const slug = known?.slug ?? (service === undefined ? slugOf(record.name) : '')
  const group = known?.group ?? (service === undefined ? labelOfName(record.name) : labelOfService(service))
  const member = { id, name: record.name, group, slug, claimMs, names: NONE, ownGroups: NONE }
  if (service !== undefined) return { ...member, names: namesOfService(service.name, handle) }
  if (handle === undefined && slug !== '') return member
  const labels = handle === undefined ? NONE : [...bindings.map(({ name }) => name), slug]
  const names = [...new Set(labels)].flatMap((label) => (label === '' ? [] : `${label}.${handle}`))
  // An entity whose name has no ASCII letter or digit is also reached by its id.
  if (slug === '') names.push(labelOfId(id))
  const ownGroups = [
    ...(handle === undefined ? NONE : [teamGroup(group, handle)]),
    ...(slug === '' || bindings.length > 0 ? [ownGroup(labelOfId(id))] : NONE),
  ]
  return { ...member, names, ownGroups }
}

const namesOfService = (name: string, handle: string | undefined): readonly string[] =>
  handle === undefined ? [name] : [name, `${name}.${handle}`]

/** The key of a group that has one entity, or those of one team. A colon is in no name, so only short names reach it. */
const ownGroup = (key: string): string => `:${key}`

const teamGroup = (group: string, handle: string): string => ownGroup(`${group}.${handle}`)

export const isOwnGroup = (group: string): boolean => group.startsWith(':')

const groupsOf = (member: Member | undefined): readonly string[] =>
  member === undefined ? NONE : [member.group, ...member.ownGroups]

const shortNamesOf = (member: Member | undefined): readonly string[] =>
  member === undefined || member.slug === '' ? (member?.names ?? NONE) : [member.slug, ...member.names]

const byLength = (a: string, b: string): number => a.length - b.length || (a < b ? -1 : 1)
