import type { Invocation } from '@rollcall/connection'
import type { Command } from 'commander'
import { KEY_FILES_TOPIC, keyFilesHelp, rejectUnknownVerb, verbOf } from '../program/help.ts'

/** `rollcall help`: prints the help of a command at any depth, or of a topic. That of Commander reads only one word. */
export const help = (command: Command) => {
  command
    .description('print the help of a command')
    .argument(
      '[command...]',
      `such as \`service allow\`, or ${KEY_FILES_TOPIC} for the commands that sign with a key file`,
    )
  return async ({ terminal }: Invocation, words: readonly string[]): Promise<undefined> => {
    let named = command.parent ?? command
    if (words[0] === KEY_FILES_TOPIC) {
      for (const line of keyFilesHelp(named).trimEnd().split('\n')) terminal.line(line)
      return
    }
    for (const word of words) {
      rejectUnknownVerb(named, word)
      named = verbOf(named, word) ?? named
    }
    named.outputHelp()
  }
}
