import type { RegistryState } from '@rollcall/core'
import { type EntityId, type EntityRecord, recordIn } from '@rollcall/protocol'
import { WORDS } from '../workload/words.ts'
import type { SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Checker, CheckerKind } from './checker.ts'

/** Compares search results with a scan of all records, on one node per interval. */
class SearchConsistency implements Checker {
  readonly name = searchConsistency.name
  readonly #world: World
  #next = 0

  constructor(world: World) {
    this.#world = world
  }

  async interval(): Promise<void> {
    const node = this.#world.nodes[this.#next++ % this.#world.nodes.length]
    // The index is updated after the write, so it is outdated while the disk is slow.
    if (node?.isHealthy && node.diskDelayMaxMs === 0)
      await this.#check(node, ['', WORDS[this.#next % WORDS.length] ?? ''])
  }

  async settled(): Promise<void> {
    for (const node of this.#world.nodes) await this.#check(node, ['', ...WORDS])
  }

  async #check(node: SimNode, words: readonly string[]): Promise<void> {
    const { runtime } = node
    if (runtime === undefined) return
    const { state } = runtime.inside
    // A node answers no search before its first complete sync (S4), or while others contradict its clock (C6).
    if (!runtime.registry.cluster.readiness('reads').ready) return
    for (const text of words) {
      for (const status of ['active', 'any'] as const) {
        const answer = await runtime.registry.search.query({ text, status, limit: 1_000, offset: 0 })
        const found = answer.ok ? answer.value.hits.map((hit) => hit.entity.id) : []
        const expected = expectedIds(state, text, status)
        const [wrong] = [
          ...found.filter((id) => !expected.has(id)),
          ...[...expected].filter((id) => !found.includes(id)),
        ]
        const search = `a search for "${text}" (${status}) on ${node.name}`
        if (wrong !== undefined) {
          const is = expected.has(wrong) ? 'misses' : 'returns'
          this.#world.fail(this.name, `${search} ${is} ${this.#world.trace.of(wrong)}`)
        } else if (answer.ok && answer.value.totalFound !== expected.size) {
          this.#world.fail(
            this.name,
            `${search} returns the total ${answer.value.totalFound} instead of ${expected.size}`,
          )
        }
      }
    }
  }
}

const expectedIds = (state: RegistryState, text: string, status: 'active' | 'any'): Set<EntityId> => {
  const ids = new Set<EntityId>()
  for (const entity of state.entities.values()) {
    const record = recordIn(entity.entry)
    if (record === undefined || (status === 'active' && entity.shown !== 'active')) continue
    if (text === '' || wordsOf(record).has(text)) ids.add(record.id)
  }
  return ids
}

/** Splits a record into words, independently of the code under test. Profiles of the workload are plain ASCII. */
export const wordsOf = (record: EntityRecord): ReadonlySet<string> => {
  const known = WORDS_OF.get(record) ?? cutWords(record)
  WORDS_OF.set(record, known)
  return known
}

const WORDS_OF = new WeakMap<EntityRecord, ReadonlySet<string>>()

const cutWords = ({ profile }: EntityRecord): ReadonlySet<string> =>
  new Set(
    [profile.name, profile.category, profile.summary, ...profile.tags].flatMap(
      (text) => text.toLowerCase().match(/[a-z0-9]+/g) ?? [],
    ),
  )

export const searchConsistency: CheckerKind = {
  name: 'search-consistency',
  rule: 'F1, F4: search results always match the state.',
  make: (world) => new SearchConsistency(world),
}
