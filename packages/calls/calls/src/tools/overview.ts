/** Names all services and their tools, so that a model need not guess words until one fits. */
import type { Viewer } from '@rollcall/access'
import type { Registry } from '@rollcall/core'
import { compareText, isForModels, ok, type Result } from '@rollcall/protocol'
import type { Callability } from '../callability/callability.ts'
import { offerOf } from '../services/offer.ts'
import type { OfferedService } from '../services/offered-services.ts'
import { prefixOf, toolsOf } from '../services/tool-id.ts'
import { candidatesOf } from './candidates.ts'
import { toolless } from './find-down.ts'
import type { Overview } from './tools.ts'

/** About 3,000 tokens of a model. */
export const CHARS_MAX = 12_000
/** More names than these would not fit, so their lists need not be parsed. */
export const NAMES_MAX = 800
const COUNTED_MAX = 300

const HOW = 'The id of a tool is SERVICE:TOOL. Pass a service for signatures.'

/** Parses no list of tools. */
export const toolCountOf = ({ entities, permitted }: OfferedService): number =>
  permitted?.size ?? entities.reduce((most, entity) => Math.max(most, offerOf(entity)?.toolCount ?? 0), 0)

/** Returns the tools that a model may call at these instances. */
export const toolNamesOf = ({ entities, permitted }: OfferedService): readonly string[] => {
  const names = new Set<string>()
  for (const entity of entities)
    for (const [name, tool] of toolsOf(entity))
      if (isForModels(tool) && entity.record.profile.callable?.tools?.includes(name) !== false) names.add(name)
  return [...names].filter((name) => permitted?.has(name) !== false)
}

export const overviewFor = (callability: Callability, viewer: Viewer): Result<Overview> => {
  const { registry } = callability
  const usable = callability.usableBy(viewer.caller).filter((one) => toolCountOf(one) > 0)
  if (usable.reduce((count, one) => count + toolCountOf(one), 0) > NAMES_MAX) return ok(counted(registry, usable))
  const callable = new Map(usable.map((one) => [prefixOf(registry, one.service), toolNamesOf(one)]))
  const others = othersBeside(registry, viewer, callable)
  if (!others.ok) return others
  const silent = toolless(callability, viewer).map(({ service, obstacle }) => [
    prefixOf(registry, service),
    `(no tools: ${obstacle.cause})`,
  ])
  const own = { callable: inLines(callable), note: HOW }
  const all = others.value && {
    ...own,
    ...(others.value.size + silent.length > 0 && {
      not_callable: { ...inLines(others.value), ...Object.fromEntries(silent) },
    }),
  }
  const partial = { ...own, note: `${HOW} A query also finds tools that you cannot call.` }
  return ok([all, partial].find((one) => one && JSON.stringify(one).length <= CHARS_MAX) ?? counted(registry, usable))
}

type Names = ReadonlyMap<string, readonly string[]>

/** Returns the other tools that run, or undefined if they are too many. */
const othersBeside = (registry: Registry, viewer: Viewer, callable: Names): Result<Names | undefined> => {
  const found = registry.search.tools({ text: '' })
  if (!found.ok) return found
  const others = new Map<string, string[]>()
  const prefixes = new Map<string, string>()
  let count = 0
  for (const { service, name } of candidatesOf(registry, viewer, found.value.matches)) {
    if (++count > NAMES_MAX) return ok(undefined)
    const prefix = prefixes.get(service.id) ?? prefixOf(registry, service)
    prefixes.set(service.id, prefix)
    if (callable.get(prefix)?.includes(name) !== true) others.set(prefix, [...(others.get(prefix) ?? []), name])
  }
  return ok(others)
}

const inLines = (names: Names): Overview['callable'] => {
  const word = (name: string): string => (/^[^\s"]+$/.test(name) ? name : JSON.stringify(name))
  const lines = [...names].map(([prefix, tools]) => [prefix, tools.map(word).join(' ')] as const)
  return Object.fromEntries(lines.sort(([one], [other]) => compareText(one, other)))
}

const counted = (registry: Registry, usable: readonly OfferedService[]): Overview => {
  const largest = usable.toSorted((one, other) => toolCountOf(other) - toolCountOf(one)).slice(0, COUNTED_MAX)
  const lines = largest.map((one) => [prefixOf(registry, one.service), `${toolCountOf(one)} tools`] as const)
  const rest = usable.length > COUNTED_MAX ? ` These are the largest of ${usable.length} services.` : ''
  return {
    callable: Object.fromEntries(lines.sort(([one], [other]) => compareText(one, other))),
    note: `There are too many tools to name.${rest} Pass a service for its tools, or search with words.`,
  }
}
