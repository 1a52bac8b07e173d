/** Options of the commands that mint tokens. */
import { parseDuration, SCOPE_MEANINGS, type Scope } from '@rollcall/protocol'
import { InvalidArgumentError, Option } from 'commander'
import { words } from '../program/options.ts'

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

const YEAR_MS = 365 * 86_400_000

/** A number without a unit could mean seconds or days. */
export const lifetimeMs = (text: string): number => {
  const ms = /^[\d.\s]*$/.test(text) ? undefined : parseDuration(text)
  if (ms?.ok === true && ms.value >= 1_000 && ms.value <= 100 * YEAR_MS) return Math.round(ms.value)
  throw new InvalidArgumentError('Expected a time with a unit, such as 90m, 12h or 30d, of at most 100 years.')
}
