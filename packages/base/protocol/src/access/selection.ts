/** A selection names tools of services, such as `payments/ledger,support/desk:get_*`. A token can be limited to one (P14). */
import type { Reader } from '../encoding/codec.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import { foldHandle, handleProblem, isSameService, plainName } from '../fields/names.ts'
import { utf8 } from '../text/text.ts'
import { quoteText } from '../text/user-text.ts'
import { foreignSyntaxIn, matchesPattern } from './pattern.ts'
import type { RuleScope } from './rule.ts'
import { ALL_TOOLS } from './rule-types.ts'

/** Team and service are exact, so that a selection never grows by what another team registers. */
export interface Selected extends RuleScope {
  /** A name or a pattern. `ALL_TOOLS` selects the whole service. */
  readonly tools: string
}

export type Selection = readonly Selected[]

/** A selection must fit into the header in which an edge node names its caller, beside the teams of its token. `toolsMax` is for lists. */
export const SELECTION_LIMITS = { itemsMax: 200, bytesMax: 4_000, teamsMax: 100, toolsMax: 200 } as const

export const formatSelected = ({ team, service, tools }: Selected): string =>
  `${team}/${service}${tools === ALL_TOOLS ? '' : `:${tools}`}`

export const formatSelection = (selection: Selection): string => selection.map(formatSelected).join(',')

const parseSelected = (text: string): Result<Selected> => {
  const invalid = (cause: string): Result<Selected> =>
    fail('validation_failed', `invalid selection ${quoteText(text)}: ${cause}`)
  const [, owner = '', name = '', written = ALL_TOOLS] = /^@?([^/:]+)\/([^/:]+)(?::(.+))?$/s.exec(text) ?? []
  const team = foldHandle(owner.trim())
  const service = plainName(name)
  const tools = written.trim().replace(/^\*+$/, ALL_TOOLS)
  if (`${owner}${name}`.includes('*')) return invalid('only TOOL can be a pattern, so name each team and service')
  if (service === '' || handleProblem(team) !== undefined) return invalid('expected TEAM/NAME or TEAM/NAME:TOOL')
  if (tools.length > LIMITS.toolNameCharsMax) return invalid('no tool has so long a name')
  const foreign = foreignSyntaxIn(tools)
  return foreign === undefined ? ok({ team, service, tools }) : invalid(foreign)
}

/** Takes a list with commas. Equal selections have equal results, whatever their order. */
export const parseSelection = (text: string): Result<Selection> => {
  const { itemsMax, bytesMax } = SELECTION_LIMITS
  const parts = text.split(',').flatMap((part) => part.trim() || [])
  if (parts.length === 0)
    return fail('validation_failed', 'the selection is empty: expected TEAM/NAME or TEAM/NAME:TOOL')
  if (parts.length > itemsMax || utf8(text).length > bytesMax)
    return fail(
      'validation_failed',
      `the selection has more than ${itemsMax} items or ${bytesMax} bytes; select whole services, or use patterns such as get_*`,
    )
  const byText = new Map<string, Selected>()
  for (const part of parts) {
    const selected = parseSelected(part)
    if (!selected.ok) return selected
    byText.set(formatSelected(selected.value), selected.value)
  }
  return ok([...byText].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, selected]) => selected))
}

export const readSelection = (reader: Reader): Selection =>
  reader.parsed('tools', SELECTION_LIMITS.bytesMax, (text) => {
    const selection = parseSelection(text)
    return selection.ok ? selection.value : undefined
  })

/** Returns the patterns of the tools that are selected in one service. */
export const selectedIn = (selection: Selection, scope: RuleScope): readonly string[] =>
  selection.flatMap((one) => (isSameService(one, scope) ? one.tools : []))

/** Returns the first item that selects more than `outer` does. A pattern that matches the text of another matches all that it does. */
export const beyondSelection = (inner: Selection, outer: Selection): Selected | undefined =>
  inner.find((one) => !selectedIn(outer, one).some((pattern) => matchesPattern(pattern, one.tools)))
