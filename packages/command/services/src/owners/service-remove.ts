import type { ConfirmationJson } from '@rollcall/answers'
import {
  type Connection,
  developerInUse,
  type Invocation,
  reportRestriction,
  type StrictOptions,
  withStrictOption,
} from '@rollcall/connection'
import type { JsonObject } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'
import { SERVICE_ARGUMENT } from '../words/service.ts'

/** `rollcall service remove`: removes a service of the current key. */
export const serviceRemove = (command: Command) => {
  command.description('remove a service and end its instances').argument('<service>', SERVICE_ARGUMENT)
  withStrictOption(command)
  return async ({ terminal, connection }: Invocation, name: string, options: StrictOptions): Promise<number> => {
    const answer = await removeService(terminal, connection, name)
    return reportRestriction(terminal, options, {
      spread: answer,
      json: answer,
      quiet: [String(answer.service_id)],
      human: [`removed ${name} and its instances`],
    })
  }
}

export const removeService = async (
  terminal: Terminal,
  connection: Connection,
  name: string,
): Promise<ConfirmationJson & JsonObject> => {
  const developer = await developerInUse(connection)
  return terminal.change(`removed the service ${name}`, developer.removeService(name))
}
