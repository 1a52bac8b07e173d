/** Chooses the instances of an answer, so that each is named equally often. */
import { type EntityView, isRouted, type Random } from '@rollcall/core'
import { LruMap } from '@rollcall/utils'
import type { Member } from '../instances/groups.ts'
import type { InstanceIndex } from '../instances/instance-index.ts'
import { idsOfLabel, isIdLabel } from '../instances/labels.ts'
import { type Asked, isSelected } from './names.ts'
import { type Instance, instanceOf, type RecordType, withRecord } from './records.ts'

/** Instances kept for all questions together. */
const KEPT_MAX = 500_000
/** Memory of a question, in instances. */
const QUESTION_SIZE = 50
const GOLDEN_RATIO = 0.618

interface Pool {
  /** Version of the group from which it was made. */
  readonly version: number
  /** False if no instance is selected, whatever its records. */
  readonly exists: boolean
  readonly instances: readonly Instance[]
  readonly step: number
  first: number
}

export class Rotation {
  readonly #index: InstanceIndex
  readonly #random: Random
  readonly #instances = new WeakMap<Member, Instance>()
  readonly #pools = new LruMap<string, Pool>(KEPT_MAX, { sizeOf: ({ instances }) => QUESTION_SIZE + instances.length })

  constructor(index: InstanceIndex, random: Random) {
    this.#index = index
    this.#random = random
  }

  /** Returns up to `limit` instances with a record of this type, or undefined if the name selects no active entity. */
  next(asked: Asked, type: RecordType, limit: number): readonly Instance[] | undefined {
    const pool = isIdLabel(asked.name) ? this.#poolOfId(asked, type) : this.#poolOfGroup(asked, type)
    if (pool?.exists !== true) return undefined
    const { instances, first, step } = pool
    if (limit === 0 || instances.length === 0) return []
    pool.first = (first + step) % instances.length
    const tail = instances.slice(first, first + limit)
    const chosen = [...tail, ...instances.slice(0, Math.min(first, limit - tail.length))]
    return chosen.filter(({ entity }) => isActive(this.#index.entity(entity.id)))
  }

  #poolOfId(asked: Asked, type: RecordType): Pool {
    const entities = idsOfLabel(asked.name).map((id) => this.#index.entity(id))
    return this.#pool(entities.filter(isActive).map(instanceOf), asked, type, 0)
  }

  #poolOfGroup(asked: Asked, type: RecordType): Pool | undefined {
    const { groups } = this.#index
    const group = groups.active(groups.resolve(asked.name))
    if (group === undefined) return undefined
    const key = JSON.stringify([type, asked])
    const known = this.#pools.get(key)
    if (known?.version === group.version) return known
    const instances = [...group.members.values()].flatMap((member) => this.#instanceOf(member) ?? [])
    const pool = this.#pool(instances, asked, type, group.version)
    this.#pools.set(key, pool)
    return pool
  }

  #instanceOf(member: Member): Instance | undefined {
    const entity = this.#instances.has(member) ? undefined : this.#index.entity(member.id)
    if (entity !== undefined) this.#instances.set(member, instanceOf(entity))
    return this.#instances.get(member)
  }

  #pool(all: readonly Instance[], asked: Asked, type: RecordType, version: number): Pool {
    const selected = all.filter(({ selectors }) => isSelected(selectors, asked))
    const instances = withRecord(selected, type)
    const first = Math.floor(this.#random.next() * instances.length)
    return { version, exists: selected.length > 0, instances, step: stepFor(instances.length), first }
  }
}

const isActive = (entity: EntityView | undefined): entity is EntityView => entity !== undefined && isRouted(entity)

/** Returns a step that visits each of `count` places once per round. It is long, so that few answers cover a large service. */
const stepFor = (count: number): number => {
  let step = Math.max(1, Math.round(count * GOLDEN_RATIO))
  while (greatestDivisor(step, count) > 1) step++
  return step
}

const greatestDivisor = (a: number, b: number): number => (b === 0 ? a : greatestDivisor(b, a % b))
