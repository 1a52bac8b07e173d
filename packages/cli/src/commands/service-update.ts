import type { Command } from 'commander'
import { durationMs } from '../agent/duration-option.ts'
import { developerInUse } from '../credentials/developer.ts'
import { fullNameOf, SERVICE_ARGUMENT } from '../output/service.ts'
import { span } from '../output/time.ts'
import type { Context } from '../program/context.ts'

/** `rollcall service update`: changes the time of expiry, and keeps the secret. */
export const serviceUpdate = (command: Command) => {
  command
    .description('change the time after which inactive instances of a service disappear')
    .argument('<service>', SERVICE_ARGUMENT)
    .requiredOption('--expire <time>', 'new time, such as 1h', durationMs)
  return async (context: Context, name: string, { expire }: { readonly expire: number }): Promise<undefined> => {
    const developer = await developerInUse(context)
    const service = await context.progress('updating', developer.setServiceExpiry(name, expire))
    const line = `inactive instances of ${fullNameOf(service)} disappear after ${span(service.expire_seconds)}`
    context.result({ json: service, quiet: [service.service_id], human: [line] })
  }
}
