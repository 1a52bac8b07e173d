import type { Command } from 'commander'
import { answerFacts, developerInUse } from '../credentials/developer.ts'
import type { Context } from '../program/context.ts'

/** `rollcall developer show`: prints the registered data of a developer. */
export const developerShow = (command: Command) => {
  command.description('show a developer').argument('[id]', 'id of the developer (default: from the current key)')
  return async (context: Context, given: string | undefined): Promise<undefined> => {
    const id = given ?? (await developerInUse(context)).id
    const answer = await context.progress('fetching the developer', context.client().developer(id))
    context.result({ json: answer, quiet: [id], human: answerFacts(answer) })
  }
}
