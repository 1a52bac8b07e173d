/** Text about services. */
import type { NewSecret, Service } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { isServerName, parseFqan } from '@rollcall/protocol'
import { shellQuote, type Views, withVariables } from '@rollcall/terminal'
import { InvalidArgumentError, Option } from 'commander'

export const SERVICE_ARGUMENT = 'NAME, TEAM/NAME or id of the service'

export const mcpNameOption = (): Option =>
  new Option(
    '--mcp-name <name>',
    'claim this name in the MCP registry, also before an instance runs, such as com.example/ledger',
  ).argParser((text) => {
    if (isServerName(text)) return text
    throw new InvalidArgumentError('Expected a name such as com.example/ledger.')
  })

export const fullNameOf = ({ name, developer_handle: handle }: Pick<Service, 'name' | 'developer_handle'>): string =>
  handle === undefined ? name : `${handle}/${name}`

/** Returns `TEAM/NAME` for the `fqan` of the API, which starts with the host of the registry. */
export const teamAndNameIn = (fqan: string): string => {
  const parts = parseFqan(fqan)
  return parts === undefined ? fqan : `${parts.handle}/${parts.name}`
}

/** Says who else claims the name without a handle. */
export const rivalLine = (service: Service): string | undefined => {
  const { name, name_rival: rival } = service
  if (rival === undefined) return undefined
  const other = `${fullNameOf(rival)} (${rival.id})`
  if (service.holds_name)
    return `${other} claimed the name ${name} earlier, and gets it when your older instances of that name are gone`
  const own =
    service.developer_handle === undefined ? `TEAM/${name}, once your key has a team name` : fullNameOf(service)
  return `${other} holds the name ${name}; callers reach this service as ${own}`
}

/** Shows a new secret once, with the command that uses it. */
export const secretViews = (connection: Connection, { secret, service }: NewSecret, headline: string): Views => {
  const { urls, source } = connection.registries
  const team = connection.team?.id === service.developer_id ? connection.team.name : undefined
  const variables = {
    ROLLCALL_SERVICE: 'SECRET',
    ...(team && { ROLLCALL_TOKEN: 'TOKEN' }),
    ...(source !== 'default' && { ROLLCALL_REGISTRY_URL: urls.join(',') }),
  }
  return {
    json: { ...service, secret },
    quiet: [secret],
    human: [
      `${headline} Its secret is shown only now:`,
      '',
      `  ${secret}`,
      '',
      'Start any number of instances with it:',
      '',
      `  ${withVariables(variables, `rollcall run --url URL ${shellQuote('--')} COMMAND`)}`,
      ...(team
        ? ['', `\`rollcall team token ${team} --no-key\` creates a TOKEN that can start nothing without a secret.`]
        : []),
    ],
  }
}
