import type { Invocation } from '@rollcall/connection'
import { answerFacts, developerInUse } from '@rollcall/connection'
import type { Command } from 'commander'

/** `rollcall developer show`: prints the registered data of a developer. */
export const developerShow = (command: Command) => {
  command.description('show a developer').argument('[id]', 'id of the developer (default: from the current key)')
  return async ({ terminal, connection }: Invocation, given: string | undefined): Promise<undefined> => {
    const id = given ?? (await developerInUse(connection)).id
    const answer = await terminal.progress('fetching the developer', connection.client().developer(id))
    terminal.result({ json: answer, quiet: [id], human: answerFacts(answer) })
  }
}
