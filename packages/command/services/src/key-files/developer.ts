/** `rollcall developer`: registers and shows the developer of the current key. */
import { answerFacts, developerInUse, type Invocation, registrationToken, withTokenOption } from '@rollcall/connection'
import { foldHandle } from '@rollcall/protocol'
import type { Command } from 'commander'

interface RegisterOptions {
  readonly name: string
  readonly handle?: string
  readonly github?: string
  readonly profileUrl?: string
}

/** `rollcall developer register`: registers the current key as a developer key and optionally claims a handle. */
export const developerRegister = (command: Command) => {
  withTokenOption(
    command
      .description('register the current key as a developer')
      .requiredOption('--name <name>', 'name of the developer')
      .option('--handle <handle>', 'handle to claim; it prefixes the full names of entities', foldHandle)
      .option('--github <account>', 'GitHub account')
      .option('--profile-url <url>', 'profile page of the developer'),
  )
  return async ({ terminal, connection }: Invocation, options: RegisterOptions): Promise<undefined> => {
    const developer = await developerInUse(connection)
    const answer = await terminal.change(
      `registered the developer ${developer.id}`,
      developer.register(options, registrationToken(connection)),
    )
    terminal.result({ json: answer, quiet: [String(answer.developer_id)], human: answerFacts(answer) })
  }
}

/** `rollcall developer show`: prints the registered data of a developer. */
export const developerShow = (command: Command) => {
  command.description('show a developer').argument('[id]', 'id of the developer (default: from the current key)')
  return async ({ terminal, connection }: Invocation, given: string | undefined): Promise<undefined> => {
    const id = given ?? (await developerInUse(connection)).id
    const answer = await terminal.progress('fetching the developer', connection.client().developer(id))
    terminal.result({ json: answer, quiet: [id], human: answerFacts(answer) })
  }
}
