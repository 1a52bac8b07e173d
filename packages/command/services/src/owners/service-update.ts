import { developerInUse, type Invocation } from '@rollcall/connection'
import { durationMs, span, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { fullNameOf, mcpNameOption, SERVICE_ARGUMENT } from '../words/service.ts'

interface Options {
  readonly expire?: number
  readonly mcpName?: string
}

/** `rollcall service update`: changes the time of expiry or the name in the MCP registry, and keeps the secret. */
export const serviceUpdate = (command: Command) => {
  command
    .description(
      'change the time after which stopped and failed instances of a service disappear, or reserve its MCP name',
    )
    .argument('<service>', SERVICE_ARGUMENT)
    .option('--expire <time>', 'new time, such as 1h', durationMs)
    .addOption(mcpNameOption())
  return async (
    { terminal, connection }: Invocation,
    name: string,
    { expire, mcpName }: Options,
  ): Promise<undefined> => {
    if (expire === undefined && mcpName === undefined) throw new UsageError('pass --expire or --mcp-name.')
    const developer = await developerInUse(connection)
    const reserved =
      mcpName === undefined
        ? undefined
        : await terminal.change(`reserved ${mcpName} for ${name}`, developer.reserveMcpName(name, mcpName))
    const service =
      expire === undefined
        ? reserved
        : await terminal.change(`set the expiry of ${name}`, developer.setServiceExpiry(name, expire))
    if (service === undefined) return
    const title = fullNameOf(service)
    const human = [
      ...(mcpName === undefined ? [] : [`${title} has reserved ${mcpName}; only an earlier claim comes before it`]),
      ...(expire === undefined
        ? []
        : [
            `stopped and failed instances of ${title} disappear after ${span(service.expire_seconds)}, unless a team's watcher keeps them registered`,
          ]),
    ]
    terminal.result({ json: service, quiet: [service.service_id], human })
  }
}
