/** Options of the commands that mint tokens. */
import {
  formatSelection,
  LIMITED_SCOPES,
  parseDuration,
  parseSelection,
  SCOPE_MEANINGS,
  type Scope,
  type Selection,
} from '@rollcall/protocol'
import { UsageError, words } from '@rollcall/terminal'
import { InvalidArgumentError, Option } from 'commander'

export const scopeOption = (choices: readonly Scope[], byDefault: string): Option => {
  const meanings = choices.map((scope) => `${scope}: ${SCOPE_MEANINGS[scope]}`).join('; ')
  return new Option('--scope <scope>', `what the token may do; repeatable. ${meanings}. ${byDefault}`)
    .choices(choices)
    .argParser((text, before: readonly Scope[] | undefined) => {
      const named = words(text)
      if (named.length > 0 && named.every((word) => choices.some((scope) => scope === word)))
        return choices.filter((scope) => before?.includes(scope) || named.includes(scope))
      throw new InvalidArgumentError(`Allowed choices are ${choices.join(', ')}.`)
    })
}

export const toolsOption = (purpose = 'limit the token to calls of these tools'): Option =>
  new Option('--tools <selection>', `${purpose}, such as payments/ledger,support/desk:get_*; repeatable`).argParser(
    (text, before: Selection | undefined) => {
      const selection = parseSelection(before && text.trim() ? `${formatSelection(before)},${text}` : text)
      if (selection.ok) return selection.value
      throw new InvalidArgumentError(`${selection.message}.`)
    },
  )

/** Returns the scopes of a token with --tools. @throws UsageError */
export const limitedScopes = (given: readonly Scope[] = ['call']): readonly Scope[] => {
  if (given.includes('call') && given.every((scope) => LIMITED_SCOPES.includes(scope))) return given
  throw new UsageError(
    'a token with --tools has only the scope call, or as a parent call and mint, because other scopes reach beyond its tools. Leave out --scope.',
  )
}

const YEAR_MS = 365 * 86_400_000

/** A number without a unit could mean seconds or days. */
export const lifetimeMs = (text: string): number => {
  const ms = /^[\d.\s]*$/.test(text) ? undefined : parseDuration(text)
  if (ms?.ok === true && ms.value >= 1_000 && ms.value <= 100 * YEAR_MS) return Math.round(ms.value)
  throw new InvalidArgumentError('Expected a time with a unit, such as 90m, 12h or 30d, of at most 100 years.')
}
