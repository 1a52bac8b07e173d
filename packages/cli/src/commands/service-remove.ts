import type { Command } from 'commander'
import { developerInUse } from '../credentials/developer.ts'
import { SERVICE_ARGUMENT } from '../output/service.ts'
import type { Context } from '../program/context.ts'

/** `rollcall service remove`: removes a service of the current key. */
export const serviceRemove = (command: Command) => {
  command.description('remove a service and end its instances').argument('<service>', SERVICE_ARGUMENT)
  return async (context: Context, name: string): Promise<undefined> => {
    const developer = await developerInUse(context)
    const answer = await context.progress('removing', developer.removeService(name))
    context.result({ json: answer, quiet: [String(answer.service_id)], human: [`removed ${name} and its instances`] })
  }
}
