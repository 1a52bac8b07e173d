/** Questions at a terminal. Scripts are never asked. */
import { createInterface } from 'node:readline/promises'
import type { Command } from 'commander'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT } from '../program/failure.ts'

export interface ConfirmOptions {
  readonly yes?: true
}

export const withYesOption = (command: Command): Command => command.option('--yes', 'do not ask at a terminal')

export const canAsk = (context: Context): boolean => context.hasScreen && process.stdin.isTTY === true

/** Returns undefined without a terminal, and if the user or the signal ends the question. */
export const answerTo = async (context: Context, prompt: string, signal?: AbortSignal): Promise<string | undefined> => {
  if (!canAsk(context)) return undefined
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  // Ctrl-C and Ctrl-D close the interface without an answer.
  const closed = new Promise<undefined>((resolve) => terminal.once('close', () => resolve(undefined)))
  signal?.addEventListener('abort', () => terminal.close())
  const answers = [closed, terminal.question(prompt).catch(() => closed)]
  return (await Promise.race(answers).finally(() => terminal.close()))?.trim()
}

/** Returns false without a terminal. */
export const isAffirmed = async (context: Context, question: string): Promise<boolean> =>
  /^y(?:es)?$/i.test((await answerTo(context, `${question} [y/N] `)) ?? '')

/** Says what is about to happen. @throws CommandError if the user at a terminal declines. */
export const confirm = async (context: Context, { yes }: ConfirmOptions, consequence: string): Promise<void> => {
  context.note(consequence)
  if (yes || !canAsk(context) || (await isAffirmed(context, 'Go on?'))) return
  throw new CommandError({ code: 'cancelled', exit: EXIT.failed, message: 'nothing was changed' })
}
