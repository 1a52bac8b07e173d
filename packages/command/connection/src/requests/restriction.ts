/** Reports a change of who has access. It is done only if it has matched something, and a majority of the full nodes has it. */
import type { ConfirmationJson } from '@rollcall/answers'
import { CommandError, EXIT, type Terminal, type Views } from '@rollcall/terminal'
import type { Command } from 'commander'

export interface StrictOptions {
  /** False with --no-strict. */
  readonly strict?: boolean
}

/** Why a change has matched nothing. */
export interface Unmatched {
  readonly message: string
  readonly remedy: string
  /** The node could not tell. */
  readonly isUnsure?: true
}

export interface Restriction extends Views {
  readonly json: object
  readonly spread: ConfirmationJson
  readonly unmatched?: Unmatched | undefined
}

export const withStrictOption = (command: Command): Command =>
  command
    .option('--strict', 'the default: fail if it matches nothing, or if no majority of the full nodes confirms it')
    .option('--no-strict', 'exit with 0 in those cases too; the change is made either way')

/** An answer without these numbers belongs to no change, or comes from a node that does not count them. */
const hasMajority = ({ stored = 1, full_nodes: all = 1 }: ConfirmationJson): boolean => 2 * stored > all

/** Returns the line that must come before any word of success, if there is one. */
export const riskOfLoss = (spread: ConfirmationJson): readonly string[] => {
  const { stored, full_nodes: all } = spread
  if (hasMajority(spread)) return []
  return [
    stored === 1
      ? `only one of ${all} full nodes has this change, so it can be lost with that node`
      : `only ${stored} of ${all} full nodes have this change, so it can be lost with those nodes`,
  ]
}

export const warnOfUnconfirmed = (terminal: Terminal, { unconfirmed = [] }: ConfirmationJson): void => {
  if (unconfirmed.length > 0)
    terminal.warn(`${unconfirmed.join(', ')} did not confirm the change, and may act without it until reconnected`)
}

const AT_THE_OTHERS = 'To have it there sooner, send the command to one of them with --registry.'

/**
 * The change itself stays. @param atTheOthers how to make the change on the other side of a partition.
 * @throws CommandError unless it is done, or the user has passed --no-strict.
 */
export const requireDone = (
  terminal: Terminal,
  { strict = true }: StrictOptions,
  { spread, unmatched }: Pick<Restriction, 'spread' | 'unmatched'>,
  atTheOthers: string = AT_THE_OTHERS,
): void => {
  if (!strict) return warnOfUnconfirmed(terminal, spread)
  if (unmatched !== undefined && !unmatched.isUnsure)
    throw new CommandError({ code: 'not_found', exit: EXIT.notFound, ...unmatched })
  if (hasMajority(spread)) {
    if (unmatched === undefined) return warnOfUnconfirmed(terminal, spread)
    throw new CommandError({ code: 'unconfirmed', exit: EXIT.unreachable, ...unmatched })
  }
  const { stored, full_nodes: all, unconfirmed = [] } = spread
  throw new CommandError({
    code: 'unconfirmed',
    exit: EXIT.unreachable,
    message: `only ${stored} of ${all} full nodes confirmed it, and ${unconfirmed.join(', ') || 'the others'} may act without it`,
    remedy: `Keep this node running until they are back, when they fetch it. ${atTheOthers}`,
  })
}

export const spreadJson = ({ unconfirmed, stored, full_nodes }: ConfirmationJson): object => ({
  unconfirmed,
  stored,
  full_nodes,
})

/** Returns the exit code of a success. @throws CommandError like `requireDone`. */
export const reportRestriction = (
  terminal: Terminal,
  options: StrictOptions,
  { spread, unmatched, json, quiet, human, notes = [] }: Restriction,
): number => {
  terminal.result({ json: { ...spreadJson(spread), ...json }, quiet, human: [...riskOfLoss(spread), ...human] })
  requireDone(terminal, options, { spread, unmatched })
  for (const note of notes) terminal.note(note)
  return EXIT.ok
}
