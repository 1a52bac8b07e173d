/** Reads what a rule is about: `TEAM/NAME`, `TEAM/NAME:TOOL` or `TEAM/*`. The service need not exist. */
import { type CatalogService, plainName, type Registry } from '@rollcall/core'
import { fail, foldHandle, LIMITS, ok, quoteText, type Result, type RuleScope } from '@rollcall/protocol'
import { splitToolId } from '../tool-id.ts'
import { scopeOf } from './policy.ts'

export interface Target extends RuleScope {
  /** A name or a pattern. Empty for the whole service. */
  readonly tools: string
  /** Undefined if no service has this name now, and for a whole team. */
  readonly found: CatalogService | undefined
}

export const titleOfTarget = ({ team, service, tools = '' }: RuleScope & { readonly tools?: string }): string =>
  `${team}/${service || '*'}${tools && `:${tools}`}`

export const parseTarget = (registry: Registry, given: string): Result<Target> => {
  const text = given.trim()
  const whole = registry.catalog.find(text)
  const named = whole.ok ? ok({ service: whole.value, name: undefined }) : splitToolId(registry, text)
  const [, handle, name = '', written] = /^([^/:]+)\/([^:]+)(?::(.*))?$/s.exec(text) ?? []
  const tools = named.ok ? named.value.name : written
  if (tools === '' || (tools?.length ?? 0) > LIMITS.toolNameCharsMax)
    return fail(
      'validation_failed',
      `invalid tool ${quoteText(tools ?? '')}: expected a name, or a pattern such as get_*`,
    )
  const pattern = tools === undefined || /^\*+$/.test(tools) ? '' : tools
  const team = registry.cluster.teams.list().find((one) => one.name === foldHandle(handle ?? ''))?.name
  const asWritten = team === undefined ? undefined : { team, service: name === '*' ? '' : plainName(name) }
  // A name that has rules means them, even if it now leads to another service.
  const isOwn = asWritten !== undefined && (asWritten.service === '' || registry.rules.of(asWritten).length > 0)
  const found = named.ok ? named.value.service : undefined
  const scope = found === undefined || isOwn ? asWritten : scopeOf(registry, found)
  if (scope === undefined && handle === undefined && !whole.ok) return whole
  if (scope === undefined || scope.team === '')
    return fail(
      'validation_failed',
      `${quoteText(text)} belongs to no team of \`rollcall team list\`; only their services take calls and have rules`,
    )
  if (scope.service === '' && pattern !== '')
    return fail('validation_failed', `name a service for a rule about tools: expected ${scope.team}/NAME:TOOL`)
  if (scope.service.length > 2 * LIMITS.nameCharsMax) return fail('validation_failed', 'no service has so long a name')
  const isSame = found !== undefined && titleOfTarget(scopeOf(registry, found)) === titleOfTarget(scope)
  return ok({ ...scope, tools: pattern, found: isSame ? found : undefined })
}
