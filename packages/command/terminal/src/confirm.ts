/** Questions at a terminal. Scripts are never asked. */
import { createInterface } from 'node:readline/promises'
import type { Command } from 'commander'
import { CommandError, EXIT } from './failure.ts'
import type { Terminal } from './terminal.ts'

export interface ConfirmOptions {
  readonly yes?: true
}

export const withYesOption = (command: Command): Command => command.option('--yes', 'do not ask at a terminal')

export const canAsk = (terminal: Terminal): boolean => terminal.hasScreen && process.stdin.isTTY === true

/** Returns undefined without a terminal, and if the user or the signal ends the question. */
export const answerTo = async (
  terminal: Terminal,
  prompt: string,
  signal?: AbortSignal,
): Promise<string | undefined> => {
  if (!canAsk(terminal)) return undefined
  const lines = createInterface({ input: process.stdin, output: process.stderr })
  // Ctrl-C and Ctrl-D close the interface without an answer.
  const closed = new Promise<undefined>((resolve) => lines.once('close', () => resolve(undefined)))
  signal?.addEventListener('abort', () => lines.close())
  const answers = [closed, lines.question(prompt).catch(() => closed)]
  return (await Promise.race(answers).finally(() => lines.close()))?.trim()
}

/** Returns false without a terminal. */
export const isAffirmed = async (terminal: Terminal, question: string): Promise<boolean> =>
  /^y(?:es)?$/i.test((await answerTo(terminal, `${question} [y/N] `)) ?? '')

/** Says what is about to happen. @throws CommandError if the user at a terminal declines. */
export const confirm = async (terminal: Terminal, { yes }: ConfirmOptions, consequence: string): Promise<void> => {
  terminal.note(consequence)
  if (yes || !canAsk(terminal) || (await isAffirmed(terminal, 'Go on?'))) return
  throw new CommandError({ code: 'cancelled', exit: EXIT.failed, message: 'nothing was changed' })
}
