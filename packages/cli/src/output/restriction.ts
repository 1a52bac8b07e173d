/** Reports a command that takes access away. If it has matched nothing, or could still be lost, the first line says so. */
import type { ConfirmationJson } from '@rollcall/answers'
import type { Command } from 'commander'
import type { Context, Views } from '../program/context.ts'
import { CommandError, EXIT } from '../program/failure.ts'

export interface StrictOptions {
  readonly strict?: true
}

export interface Restriction extends Views {
  readonly json: object
  readonly spread: ConfirmationJson
  /** Present if it has matched nothing, and says why. */
  readonly unmatched?: string | undefined
}

export const withStrictOption = (command: Command): Command =>
  command.option('--strict', 'fail unless it matches something, and a majority of the full nodes has the change')

/** Returns the line that must come before any word of success, if there is one. */
export const riskOfLoss = ({ stored, full_nodes: all = 1 }: ConfirmationJson): readonly string[] =>
  stored === 1 && all > 1 ? [`only one of ${all} full nodes has this change, so it can be lost with that node`] : []

export const warnOfUnconfirmed = (context: Context, { unconfirmed = [] }: ConfirmationJson): void => {
  if (unconfirmed.length > 0)
    context.warn(
      `${unconfirmed.join(', ')} did not confirm the change, and may go by the earlier rules until reconnected`,
    )
}

/** The change itself stays. @throws CommandError with --strict, unless it is safe. */
export const requireSafe = (
  { strict }: StrictOptions,
  { stored = 0, full_nodes: all = 1 }: ConfirmationJson,
  unmatched?: string,
): void => {
  if (!strict) return
  if (unmatched !== undefined) throw new CommandError({ code: 'not_found', exit: EXIT.notFound, message: unmatched })
  if (2 * stored > all) return
  const message = `the change is made, but only ${stored} of ${all} full nodes confirmed it; keep this node until the others are back, or send them the command with --registry`
  throw new CommandError({ code: 'unconfirmed', exit: EXIT.unreachable, message })
}

export const spreadJson = ({ unconfirmed, stored, full_nodes }: ConfirmationJson): object => ({
  unconfirmed,
  stored,
  full_nodes,
})

/** Returns the exit code of a success. @throws CommandError like `requireSafe`. */
export const reportRestriction = (
  context: Context,
  options: StrictOptions,
  { spread, unmatched, ...views }: Restriction,
): number => {
  context.result({
    ...views,
    json: { ...spreadJson(spread), ...views.json },
    human: [...riskOfLoss(spread), ...views.human],
  })
  warnOfUnconfirmed(context, spread)
  requireSafe(options, spread, unmatched)
  return EXIT.ok
}
