/** Finds services that would fit a query if they ran. A model that is not told of them uses a tool that does not fit. */
import { isShown, type Viewer } from '@rollcall/access'
import { isRouted, type Registry, titleOf } from '@rollcall/core'
import type { BlockedService } from '@rollcall/module'
import { cutText, foldText } from '@rollcall/protocol'
import type { Callability } from '../callability/callability.ts'
import { offerOf } from '../services/offer.ts'
import type { DownService } from './tools.ts'

/** A service that has been replaced leaves many inactive entities, which come first if they fit. */
const READ_MAX = 10
const NAMED_MAX = 2
const TITLE_CHARS_MAX = 100

const wordsOf = (text: string): readonly string[] => foldText(text).match(/[\p{L}\p{N}]+/gu) ?? []

const isNamedIn = (asked: ReadonlySet<string>, name: string): boolean =>
  wordsOf(name).length > 0 && wordsOf(name).every((word) => asked.has(word))

/** Returns the services that have told no tools because they refuse their watcher. No search finds them. */
export const toolless = (callability: Callability, viewer: Viewer): readonly BlockedService[] =>
  callability
    .blocked()
    .filter(
      ({ entities }) =>
        entities.every((entity) => offerOf(entity)?.toolCount === 0) &&
        entities.some((entity) => isShown(callability.registry, viewer, entity, undefined)),
    )

export const findToolless = (callability: Callability, viewer: Viewer, text: string): readonly DownService[] => {
  const asked = new Set(wordsOf(text))
  return toolless(callability, viewer)
    .filter(({ service }) => isNamedIn(asked, service.name))
    .slice(0, NAMED_MAX)
    .map(({ service, obstacle }) => ({ service: cutText(titleOf(service), TITLE_CHARS_MAX), cause: obstacle.cause }))
}

export const findDown = async (registry: Registry, viewer: Viewer, text: string): Promise<readonly DownService[]> => {
  const { search, catalog } = registry
  const found = await search.query({ text, status: 'inactive', group: 'service', limit: READ_MAX, offset: 0 })
  if (!found.ok) return []
  const asked = new Set(wordsOf(text))
  const down = new Map<string, DownService>()
  for (const [at, { entity, matchedTools }] of found.value.hits.entries()) {
    const service = catalog.of(entity.id)
    if (service === undefined || down.size === NAMED_MAX || !isShown(registry, viewer, entity, undefined)) continue
    const { name, profile } = entity.record
    // A local server that has never started has told no tools, so that only its name can fit.
    const isNamed = (profile.tools ?? profile.callable) !== undefined && isNamedIn(asked, name)
    const fits = (): boolean => (matchedTools?.() ?? []).some((tool) => isShown(registry, viewer, entity, tool.name))
    if (!isNamed && (at > 0 || found.value.weak === true || !fits())) continue
    const health = catalog.health(service.id)
    if (health === undefined || health.isIdle || catalog.entities(service.id).some(isRouted)) continue
    down.set(service.id, {
      service: cutText(titleOf(service), TITLE_CHARS_MAX),
      cause: health.cause ?? 'it was stopped',
    })
  }
  return [...down.values()]
}
