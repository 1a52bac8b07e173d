/** Questions at a terminal. Scripts are never asked. */
import { createInterface } from 'node:readline/promises'
import type { Command } from 'commander'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT } from '../program/failure.ts'

export interface ConfirmOptions {
  readonly yes?: true
}

export const withYesOption = (command: Command): Command => command.option('--yes', 'do not ask at a terminal')

const canAsk = (context: Context): boolean => context.hasScreen && process.stdin.isTTY === true

/** Returns false without a terminal. */
export const isAffirmed = async (context: Context, question: string): Promise<boolean> => {
  if (!canAsk(context)) return false
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  // Ctrl-C and Ctrl-D close the interface without an answer.
  const closed = new Promise<string>((resolve) => terminal.once('close', () => resolve('')))
  const answers = [closed, terminal.question(`${question} [y/N] `).catch(() => '')]
  return /^y(?:es)?$/i.test((await Promise.race(answers).finally(() => terminal.close())).trim())
}

/** Says what is about to happen. @throws CommandError if the user at a terminal declines. */
export const confirm = async (context: Context, { yes }: ConfirmOptions, consequence: string): Promise<void> => {
  context.note(consequence)
  if (yes || !canAsk(context) || (await isAffirmed(context, 'Go on?'))) return
  throw new CommandError({ code: 'cancelled', exit: EXIT.failed, message: 'nothing was changed' })
}
