import { type Connection, clusterKey, type DataOptions } from '@rollcall/connection'
import { nativeSigner } from '@rollcall/identity/node'
import {
  type DeveloperId,
  developerIdOf,
  foldHandle,
  handleProblem,
  isJsonObject,
  type JsonObject,
  quoteText,
  type Signer,
} from '@rollcall/protocol'
import { CommandError, EXIT } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'

export interface TeamKeyOptions extends DataOptions {
  readonly fromKey?: string
}

export interface ListedTeam extends JsonObject {
  readonly name: string
  readonly developer_id: DeveloperId
  readonly holds_name: boolean
  readonly services: number
  readonly entities: number
  readonly tokens: number
}

export const withTeamName = (command: Command): Command =>
  command.argument('<name>', 'name of the team, of a-z, 0-9 and -', (text) => {
    const problem = handleProblem(foldHandle(text))
    if (problem !== undefined) throw new InvalidArgumentError(`Invalid name: ${problem}.`)
    return foldHandle(text)
  })

/** Returns the key in --from-key, or else the one that derives from the cluster key and the name. */
export const teamKey = async (
  connection: Connection,
  name: string,
  options: TeamKeyOptions,
): Promise<{ readonly seed: Uint8Array; readonly signer: Signer; readonly id: DeveloperId }> => {
  const cluster = await clusterKey(connection, options)
  const seed =
    options.fromKey === undefined ? cluster.teamSeed(name) : (await connection.keyFile.read(options.fromKey)).seed
  const signer = nativeSigner(seed)
  return { seed, signer, id: developerIdOf(signer.publicKey) }
}

export const listTeams = async (
  connection: Connection,
  client = connection.client(),
): Promise<readonly ListedTeam[]> => {
  const { teams } = await client.read('/v1/teams')
  return (Array.isArray(teams) ? teams : []).filter((team): team is ListedTeam => isJsonObject(team))
}

export const findTeam = async (connection: Connection, name: string): Promise<ListedTeam> => {
  const teams = await listTeams(connection)
  const team = teams.find((one) => one.name === name)
  if (team !== undefined) return team
  const others = teams.length === 0 ? '' : `; the cluster has ${teams.map((one) => one.name).join(', ')}`
  const message = `no team has the name ${quoteText(name)}${others}. \`rollcall team create ${name}\` creates it`
  throw new CommandError({ code: 'not_found', exit: EXIT.notFound, message })
}
