/** Reads which tools differ between two versions. The lists are on disk, and judges do not wait. */
import type { ToolSet } from '@rollcall/core'
import { canonicalJson, cutText, type EntityId, normalTool } from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { AlertsInit } from '../init.ts'
import type { AlertEvent } from '../ledger/rows.ts'

type Changed = NonNullable<AlertEvent['tools']>

const KNOWN_MAX = 10_000
/** Names of each kind in an event. */
const NAMES_MAX = 20
const NAME_CHARS_MAX = 100

export class ToolNames {
  readonly #init: AlertsInit
  readonly #known = new LruMap<string, Changed | 'reading' | 'unreadable'>(KNOWN_MAX)

  constructor(init: AlertsInit) {
    this.#init = init
  }

  between(id: EntityId, from: string, to: string): Changed | 'reading' | 'unreadable' {
    const key = `${from} ${to}`
    return this.#known.getOrCompute(key, () => {
      void this.#read(id, from, to).then((changed) => this.#known.set(key, changed))
      return 'reading'
    })
  }

  async #read(id: EntityId, from: string, to: string): Promise<Changed | 'unreadable'> {
    const { registry, log } = this.#init
    try {
      const [before, after] = await Promise.all([registry.tools.read(id, from), registry.tools.read(id, to)])
      return before === undefined || after === undefined ? 'unreadable' : changedBetween(before, after)
    } catch (error) {
      log.warn('cannot read changed tools; the alert will not name them', { id, error })
      return 'unreadable'
    }
  }
}

const byName = ({ tools }: ToolSet): ReadonlyMap<string, string> =>
  new Map(tools.map((tool) => [tool.name, canonicalJson(normalTool(tool))]))

const changedBetween = (before: ToolSet, after: ToolSet): Changed => {
  const [old, now] = [byName(before), byName(after)]
  const added = [...now.keys()].filter((name) => !old.has(name))
  const removed = [...old.keys()].filter((name) => !now.has(name))
  const changed = [...now].flatMap(([name, text]) => (old.has(name) && old.get(name) !== text ? name : []))
  const first = (names: readonly string[]): string[] =>
    names.slice(0, NAMES_MAX).map((name) => cutText(name, NAME_CHARS_MAX))
  return {
    added: first(added),
    removed: first(removed),
    changed: first(changed),
    total: added.length + removed.length + changed.length,
    instructions: before.instructions !== after.instructions,
  }
}
