import type { Command } from 'commander'
import { keyFacts, keyView } from '../credentials/identity.ts'
import { facts } from '../output/table.ts'
import type { Context } from '../program/context.ts'

/** `rollcall whoami`: prints the current key and registry. Sends no request. */
export const whoami = (command: Command) => {
  command.description('show the current key and registry')
  return async (context: Context): Promise<undefined> => {
    const path = context.keyPath
    const view = keyView(await context.key(path), path)
    const { urls, source } = context.registries
    context.result({
      json: { ...view, registries: urls, registry_source: source },
      quiet: [view.agent_id],
      human: [...keyFacts(view), ...facts([['registry    ', `${urls.join(', ')} (${source})`]])],
    })
  }
}
