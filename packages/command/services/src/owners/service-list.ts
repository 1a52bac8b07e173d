import type { Service, ServicesQuery } from '@rollcall/client'
import { type Invocation, printAnswer, type WatchOptions, withWatchOption } from '@rollcall/connection'
import { stateInWords } from '@rollcall/protocol'
import { EXIT, table } from '@rollcall/terminal'
import type { Command } from 'commander'
import { callsInWords, countsInWords, stateOfService } from '../words/health.ts'
import { fullNameOf } from '../words/service.ts'

type Options = WatchOptions & Pick<ServicesQuery, 'developer' | 'implied'>

const PAGE = 1_000

/** `rollcall service list`: one line for each service, in the order of their names. */
export const serviceList = (command: Command) => {
  withWatchOption(
    command
      .description('list the services that a team or key has created, and their healthy instances')
      .option('--developer <team>', 'only services of the team with this name or id')
      .option('--implied', 'also list services that nobody created, such as those registered without a team'),
  )
  return ({ terminal, connection }: Invocation, options: Options): Promise<number> => {
    const client = connection.client()
    return printAnswer(terminal, options, async (signal) => {
      const found = new Map<string, Service>()
      for (let offset = 0, total = 1; offset < total; offset += PAGE) {
        const page = await client.services({ ...options, limit: PAGE, offset }, { signal })
        for (const service of page.services) found.set(service.service_id, service)
        total = page.services.length === 0 ? 0 : page.total
      }
      const services = [...found.values()]
      const rows = services.map((service) => [
        service.name,
        service.developer_handle ?? service.developer_id,
        stateInWords(stateOfService(service)) + callsInWords(terminal.style, service),
        countsInWords(service),
        service.versions.join(', '),
      ])
      return {
        exit: EXIT.ok,
        json: { services, total: services.length },
        // Each line names one service, also if several have the same name.
        quiet: services.map((one) => (one.holds_name || one.developer_handle ? fullNameOf(one) : one.service_id)),
        human: rows.length === 0 ? [] : table(['NAME', 'OWNER', 'STATUS', 'INSTANCES', 'VERSIONS'], rows),
        notes: rows.length === 0 ? ['no services; `rollcall service create NAME` creates one'] : [],
      }
    })
  }
}
