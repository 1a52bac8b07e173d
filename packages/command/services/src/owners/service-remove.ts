import type { Invocation } from '@rollcall/connection'
import { developerInUse, reportRestriction, type StrictOptions, withStrictOption } from '@rollcall/connection'
import type { Command } from 'commander'
import { SERVICE_ARGUMENT } from '../words/service.ts'

/** `rollcall service remove`: removes a service of the current key. */
export const serviceRemove = (command: Command) => {
  command.description('remove a service and end its instances').argument('<service>', SERVICE_ARGUMENT)
  withStrictOption(command)
  return async ({ terminal, connection }: Invocation, name: string, options: StrictOptions): Promise<number> => {
    const developer = await developerInUse(connection)
    const answer = await terminal.change(`removed the service ${name}`, developer.removeService(name))
    return reportRestriction(terminal, options, {
      spread: answer,
      json: answer,
      quiet: [String(answer.service_id)],
      human: [`removed ${name} and its instances`],
    })
  }
}
