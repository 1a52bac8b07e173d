/** Decides which tools get a vector. Nodes with the same entities decide alike. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { EntityWithTools } from '@rollcall/core'
import { compareText, type ToolList } from '@rollcall/protocol'

/** Each query is compared with all vectors, and in an open cluster anybody can register tools. */
export const TOOLS_MAX = 20_000
/** Entities that are read before other work has its turn. */
const SLICE = 2_000

export interface Choice {
  /** By hash, the most important first. */
  readonly lists: ReadonlyMap<string, ToolList>
  readonly count: number
  /** Number of running tools beyond the limit. */
  readonly omitted: number
}

interface Ranked {
  readonly entity: EntityWithTools
  readonly rank: number
}

/** The older comes first, so that nobody can push out a tool by registering more. */
const compare = (a: Ranked, b: Ranked): number =>
  a.rank - b.rank ||
  a.entity.document.registeredAtMs - b.entity.document.registeredAtMs ||
  compareText(a.entity.hash, b.entity.hash)

/** Tools that do not run get the room that is left, so that they are ready when they return. */
export const chooseLists = async (
  entities: Iterable<EntityWithTools>,
  teams: ReadonlySet<string | undefined>,
): Promise<Choice> => {
  const best = new Map<string, Ranked>()
  let read = 0
  for (const entity of entities) {
    const ranked = { entity, rank: (entity.isActive ? 0 : 2) + (teams.has(entity.document.developerId) ? 0 : 1) }
    const known = best.get(entity.hash)
    if (known === undefined || compare(ranked, known) < 0) best.set(entity.hash, ranked)
    if (++read % SLICE === 0) await nextTurn()
  }
  const lists = new Map<string, ToolList>()
  let [count, omitted] = [0, 0]
  for (const { entity } of [...best.values()].sort(compare)) {
    const tools = entity.document.tools as ToolList
    if (count + tools.count <= TOOLS_MAX) {
      lists.set(tools.hash, tools)
      count += tools.count
    } else if (entity.isActive) omitted += tools.count
    if (++read % SLICE === 0) await nextTurn()
  }
  return { lists, count, omitted }
}
