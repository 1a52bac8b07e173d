/** Reads what a rule or a question is about: `TEAM/NAME`, `TEAM/NAME:TOOL` or `TEAM/*`. The service need not exist. */
import type { CatalogService } from '@rollcall/core'
import {
  ALL_TOOLS,
  adaptedScope,
  fail,
  foldHandle,
  isSameService,
  LIMITS,
  ok,
  plainName,
  quoteText,
  type Result,
  type RuleScope,
} from '@rollcall/protocol'
import { splitToolId } from '../look-up.ts'
import { type Snapshot, scopeOf } from '../snapshot.ts'

export interface Target extends RuleScope {
  /** A name or a pattern. `ALL_TOOLS` for the whole service. */
  readonly tools: string
  /** Undefined if no service has this name now, and for a whole team. */
  readonly found: CatalogService | undefined
}

export const parseTarget = (snapshot: Snapshot, given: string): Result<Target> => {
  const text = given.trim()
  const whole = snapshot.catalog.find(text)
  const named = whole.ok ? ok({ service: whole.value, name: undefined }) : splitToolId(snapshot, text)
  const [, handle, name = '', written] = /^([^/:]+)\/([^:]+)(?::(.*))?$/s.exec(text) ?? []
  const tools = (named.ok ? named.value.name : written)?.replace(/^\*+$/, ALL_TOOLS) ?? ALL_TOOLS
  if (tools === '' || tools.length > LIMITS.toolNameCharsMax)
    return fail('validation_failed', `invalid tool ${quoteText(tools)}: expected a name, or a pattern such as get_*`)
  const team = snapshot.cluster.teams.list().find((one) => one.name === foldHandle(handle ?? ''))?.name
  const asWritten = team === undefined ? undefined : { team, service: name === '*' ? '' : plainName(name) }
  // A name that has rules means them, even if it now leads to another service.
  const isOwn = asWritten !== undefined && (asWritten.service === '' || snapshot.rules.of(asWritten).length > 0)
  const found = named.ok ? named.value.service : undefined
  // A rule can come before its service, and then needs the name that a watcher will give it. A pattern is no such name,
  // and a second slash is most likely meant as the colon before a tool.
  const expected = asWritten && !/[*/]/.test(name) ? adaptedScope(asWritten) : asWritten
  const scope = isOwn ? asWritten : found === undefined ? expected : scopeOf(snapshot, found)
  if (scope === undefined && handle === undefined && !whole.ok) return whole
  if (scope === undefined || scope.team === '')
    return fail(
      'validation_failed',
      `${quoteText(text)} belongs to no team of \`rollcall team list\`; only their services take calls and have rules`,
    )
  if (scope.service === '' && tools !== ALL_TOOLS)
    return fail('validation_failed', `name a service for a rule about tools: expected ${scope.team}/NAME:TOOL`)
  if (found === undefined && name.length > 2 * LIMITS.nameCharsMax)
    return fail('validation_failed', 'no service has so long a name')
  const isSame = found !== undefined && isSameService(scopeOf(snapshot, found), scope)
  return ok({ ...scope, tools, found: isSame ? found : undefined })
}
