/** The real tools that a selection gives to one caller (R17). They come from the records, so no list waits for a server or fails with one. */
import { createHash } from 'node:crypto'
import { decide, isOffered, rightsOf, serviceIn, toolOrUse } from '@rollcall/access'
import {
  type CatalogService,
  type EntityView,
  isRouted,
  type Principal,
  type Registry,
  routeRankOf,
} from '@rollcall/core'
import {
  fail,
  formatSelected,
  formatSelection,
  isForModels,
  type JsonObject,
  matchesPattern,
  ok,
  parseSelection,
  type Result,
  SELECTION_LIMITS,
  type Selected,
  type Selection,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { OfferedServices } from '../services/offered-services.ts'
import { idOfTool, toolsOf } from '../services/tool-id.ts'
import { listedTool } from './listed-tool.ts'
import { listedName } from './tool-names.ts'

/** Of all lists that are kept. */
const KEPT_CHARS_MAX = 4 * 1024 * 1024

export interface SelectedTools {
  /** Of the tools that the caller may use. */
  readonly count: number
  /** Their definitions, as a list in JSON. */
  readonly text: string
  /** The ids of the selected tools by their listed names, also of those that the caller may not use, whose calls then say why. */
  readonly ids: ReadonlyMap<string, string>
  /** The items that give the caller no tool. */
  readonly unmatched: readonly string[]
  /** Equal at all nodes for equal lists. */
  readonly stamp: string
  readonly chars: number
}

const texts = new WeakMap<Selection, string>()
const parsed = new LruMap<string, Result<Selection>>(100)

/** A client sends the same text with each request, and parsing fifty items takes longer than the rest of a list. */
export const selectionIn = (text: string): Result<Selection> =>
  text.length > SELECTION_LIMITS.bytesMax ? parseSelection(text) : parsed.getOrCompute(text, () => parseSelection(text))

export class Selections {
  readonly #registry: Registry
  readonly #offers: OfferedServices
  readonly #kept = new LruMap<string, SelectedTools>(KEPT_CHARS_MAX, { sizeOf: ({ chars }) => chars })
  #basis: readonly unknown[] = []

  constructor(registry: Registry, offers: OfferedServices) {
    this.#registry = registry
    this.#offers = offers
  }

  toolsOf(selection: Selection, caller: Principal): SelectedTools {
    const basis = [this.#offers.all(), this.#registry.rules.version]
    if (basis.some((one, at) => one !== this.#basis[at])) this.#kept.clear()
    this.#basis = basis
    const key = `${rightsOf(caller)}\n${texts.getOrInsertComputed(selection, formatSelection)}`
    return this.#kept.getOrCompute(key, () => this.#select(selection, caller, key.length))
  }

  #select(selection: Selection, caller: Principal, keyChars: number): SelectedTools {
    const registry = this.#registry
    const [listed, ids] = [new Map<string, JsonObject>(), new Map<string, string>()]
    /** Returns true if the caller may use a tool of this item. */
    const add = (item: Selected): boolean => {
      const service = serviceIn(registry, item)
      let isUsable = false
      for (const entity of service === undefined ? [] : this.#instancesOf(service))
        for (const tool of toolsOf(entity).values()) {
          if (service === undefined || !matchesPattern(item.tools, tool.name) || !isForModels(tool)) continue
          const name = listedName(item, tool.name)
          ids.set(name, idOfTool(registry, { service, name: tool.name }))
          if (!listed.has(name) && decide(registry, caller, entity, toolOrUse(tool.name)).ok)
            listed.set(name, listedTool(name, tool))
          isUsable ||= listed.has(name)
        }
      return isUsable
    }
    const unmatched = selection.filter((item) => !add(item)).map(formatSelected)
    const tools = [...listed].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, tool]) => tool)
    const text = JSON.stringify(tools)
    const stamp = createHash('sha256').update(text).digest('hex').slice(0, 12)
    return { count: tools.length, text, ids, unmatched, stamp, chars: keyChars + text.length + 200 * ids.size }
  }

  /** Returns those that run, healthy ones first. A service that is down keeps the tools of the instance that ran last. */
  #instancesOf({ id }: CatalogService): readonly EntityView[] {
    const offered = this.#registry.catalog
      .entities(id)
      .filter((one) => isOffered(this.#registry, one) && toolsOf(one).size > 0)
    if (!offered.some(isRouted))
      return offered.toSorted((one, other) => (other.lastBeatMs ?? 0) - (one.lastBeatMs ?? 0)).slice(0, 1)
    return offered
      .filter(isRouted)
      .sort((one, other) => routeRankOf(one) - routeRankOf(other) || (one.id < other.id ? -1 : 1))
  }
}

/** The same words for a tool that does not exist and for one that the caller may not use. */
export const checkedTools = ({ count, text, unmatched }: SelectedTools): Result<string> => {
  const { toolsMax } = SELECTION_LIMITS
  if (count === 0)
    return fail(
      'tool_not_found',
      `the selection ${unmatched.join(',')} matches no tool that you may use; \`rollcall tools\` lists them`,
    )
  return count <= toolsMax
    ? ok(text)
    : fail(
        'validation_failed',
        `the selection matches ${count} tools, and the limit is ${toolsMax}; select fewer, or use /mcp without a selection, where a model searches them`,
      )
}
