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
  type Result,
  SELECTION_LIMITS,
  type Selected,
  type Selection,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { OfferedServices } from '../offered-services.ts'
import { idOfTool, toolsOf } from '../tool-id.ts'
import { listedTool } from './listed-tool.ts'
import { listedName } from './tool-names.ts'

/** The lists that are kept. Their definitions are mostly shared with the parsed tools. */
const KEPT_CHARS_MAX = 4 * 1024 * 1024

export interface SelectedTools {
  /** Those that the caller may use, sorted by name. */
  readonly tools: readonly JsonObject[]
  /** The ids of the selected tools by their listed names, also of those that the caller may not use, whose calls then say why. */
  readonly ids: ReadonlyMap<string, string>
  /** The items that give the caller no tool. */
  readonly unmatched: readonly string[]
  /** Equal at all nodes for equal lists. */
  readonly stamp: string
  readonly chars: number
}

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
    const key = `${rightsOf(caller)}\n${formatSelection(selection)}`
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
    return { tools, ids, unmatched, stamp, chars: keyChars + text.length + 200 * ids.size }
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
export const checkedTools = ({ tools, unmatched }: SelectedTools): Result<readonly JsonObject[]> => {
  const { toolsMax } = SELECTION_LIMITS
  if (tools.length === 0)
    return fail(
      'tool_not_found',
      `the selection ${unmatched.join(',')} matches no tool that you may use; \`rollcall tools\` lists them`,
    )
  return tools.length <= toolsMax
    ? ok(tools)
    : fail(
        'validation_failed',
        `the selection matches ${tools.length} tools, and the limit is ${toolsMax}; select fewer, or use /mcp without a selection, where a model searches them`,
      )
}
