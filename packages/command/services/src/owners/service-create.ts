import { resolve } from 'node:path'
import { type RollcallClient, RollcallError } from '@rollcall/client'
import {
  type Connection,
  developerInUse,
  type Invocation,
  registrationToken,
  teamInUse,
  withTokenOption,
} from '@rollcall/connection'
import { generateSeed, keyPairOf, readKeyFile, writeKeyFile } from '@rollcall/identity/node'
import { foldText, nameProblem, quoteText } from '@rollcall/protocol'
import { durationMs, type Terminal, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { fullNameOf, mcpNameOption, rivalLine, secretViews } from '../words/service.ts'

const TEAM_HINT =
  'for a name that only you can have, use the token of a team, or give your key a team name: `rollcall developer register --name NAME --handle TEAM`'

/** `rollcall service create`: creates a service that the current key owns, and prints its secret once. */
export const serviceCreate = (command: Command) => {
  withTokenOption(
    command
      .description('create a service and print the secret that starts its instances; creates a missing key')
      .argument('<name>', 'name of a-z, 0-9 and -')
      .option(
        '--expire <time>',
        "time after which stopped and failed instances disappear, unless a team's watcher keeps them registered (default: 10m; at least 9m)",
        durationMs,
      )
      .addOption(mcpNameOption()),
  )
  return async (
    { terminal, connection }: Invocation,
    name: string,
    options: { readonly expire?: number; readonly mcpName?: string },
  ): Promise<undefined> => {
    const problem = nameProblem(foldText(name))
    if (problem !== undefined) throw new UsageError(`invalid name ${quoteText(name)}: ${problem}.`)
    const token = registrationToken(connection)
    if (teamInUse(connection) === undefined) await createMissingKey(terminal, connection)
    const developer = await developerInUse(connection)
    const expiry = options.expire === undefined ? {} : { expireMs: options.expire }
    const yielding = await ownHolders(connection.client(), developer.id, foldText(name))
    terminal.ifUnfinished(
      `Nobody has its secret. \`rollcall service rotate ${name} --overlap 0\` prints a new one. If there is no such service, repeat this command.`,
    )
    const created = await terminal.change(
      `created the service ${name}`,
      developer.createService(name, { ...token, ...expiry, ...(options.mcpName && { mcpName: options.mcpName }) }),
    )
    const { service } = created
    const notes = service.developer_handle === undefined ? [TEAM_HINT] : []
    await terminal.secret({ ...secretViews(connection, created, `Created the service ${fullNameOf(service)}.`), notes })
    const rival = rivalLine(service)
    if (rival !== undefined) terminal.warn(rival)
    if (yielding.length > 0)
      terminal.warn(
        `the name ${service.name} no longer reaches your instances outside the service: ${yielding.join(', ')}`,
      )
  }
}

/** Returns the ids of the developer's entities that have this name, or are bound to it. Both yield to the service. */
const ownHolders = async (client: RollcallClient, developerId: string, name: string): Promise<readonly string[]> => {
  const named = async () => (await client.search({ name, status: 'any', limit: 100 })).results
  const bound = async () => {
    const { dev_handle: handle } = await client.developer(developerId)
    return typeof handle === 'string' && handle !== '' ? [await client.resolve({ handle, name })] : []
  }
  const found = await Promise.all(
    [named, bound].map((find) =>
      find().catch((error: unknown) => {
        // Usually there is no such developer or name. Other errors repeat at the creation.
        if (error instanceof RollcallError) return []
        throw error
      }),
    ),
  )
  const own = found.flat().filter((one) => one.developer_id === developerId && one.service_id === undefined)
  return [...new Set(own.map(({ entity_id: id }) => String(id)))]
}

const createMissingKey = async (terminal: Terminal, connection: Connection): Promise<void> => {
  const stored = await readKeyFile(connection.keyFile.path)
  if (stored.ok || stored.code !== 'not_found') return
  const written = await writeKeyFile(connection.keyFile.path, keyPairOf(generateSeed()))
  if (written.ok)
    terminal.printError(`created a new key in ${resolve(connection.keyFile.path)}; keep this file, it owns the service`)
}
