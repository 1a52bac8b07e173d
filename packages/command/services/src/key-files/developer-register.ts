import type { Invocation } from '@rollcall/connection'
import { answerFacts, developerInUse, registrationToken, withTokenOption } from '@rollcall/connection'
import { foldHandle } from '@rollcall/protocol'
import type { Command } from 'commander'

interface Options {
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
  return async ({ terminal, connection }: Invocation, options: Options): Promise<undefined> => {
    const developer = await developerInUse(connection)
    const answer = await terminal.change(
      `registered the developer ${developer.id}`,
      developer.register(options, registrationToken(connection)),
    )
    terminal.result({ json: answer, quiet: [String(answer.developer_id)], human: answerFacts(answer) })
  }
}
