/** Creates and removes teams with the cluster key. A repetition completes what an interruption has left. */
import type { ConfirmationJson } from '@rollcall/answers'
import { DeveloperClient, RollcallError } from '@rollcall/client'
import { type Connection, clusterKey, type DataOptions } from '@rollcall/connection'
import type { DeveloperId, JsonObject, Signer } from '@rollcall/protocol'
import { CommandError, EXIT, type Terminal } from '@rollcall/terminal'
import { decideAll, submitDecision } from '../decisions/decide.ts'
import { bannedIds } from '../decisions/unknown-subjects.ts'
import { listClusterTokens, revokeClusterToken } from '../tokens/cluster-tokens.ts'
import { type ListedTeam, listTeams, type TeamKeyOptions, teamKey } from '../tokens/team-keys.ts'

export interface Team {
  readonly id: DeveloperId
  readonly name: string
  readonly isNew: boolean
}

export interface PreparedTeam extends Team {
  create(): Promise<void>
}

/** @throws CommandError if the name or the key is taken. */
export const createTeam = async (
  terminal: Terminal,
  connection: Connection,
  name: string,
  options: TeamKeyOptions,
): Promise<Team> => {
  await clusterKey(connection, options)
  const teams = await terminal.progress('creating', listTeams(connection))
  const { create, ...team } = await prepareTeam(terminal, connection, name, options, teams)
  terminal.ifUnfinished('Repeat the command, which completes the team.')
  await create()
  return team
}

/** Changes nothing. @throws CommandError if the name or the key is taken. */
export const prepareTeam = async (
  terminal: Terminal,
  connection: Connection,
  name: string,
  options: TeamKeyOptions,
  teams: readonly ListedTeam[],
): Promise<PreparedTeam> => {
  const { id, signer } = await teamKey(connection, name, options)
  const [holder, developer] = await Promise.all([
    found(connection, `/v1/handles/${name}`),
    found(connection, `/v1/developers/${id}`),
  ])
  const other = holder?.developer_id ?? teams.find((team) => team.name === name)?.developer_id ?? id
  if (other !== id && teams.some((team) => team.developer_id === other))
    throw conflict(`the team ${name} exists with another key`)
  if (other !== id)
    throw conflict(
      `the name ${name} belongs to ${other}; to make that key a team, pass its file as --from-key to \`rollcall team create\``,
    )
  const handle = developer?.dev_handle || teams.find((team) => team.developer_id === id)?.name || name
  if (handle !== name) throw conflict(`this key has the name ${handle}; run \`rollcall team create ${handle}\` with it`)
  if (holder === undefined && (await bannedIds(connection)).includes(id))
    throw new CommandError({
      code: 'banned',
      exit: EXIT.rejected,
      message: `the team ${name} is banned; \`rollcall unban ${id}\` lifts that`,
    })
  const isNew = !teams.some((team) => team.developer_id === id)
  const create = async (): Promise<void> => {
    // Comes first, so that nothing has changed if it is refused.
    if (isNew)
      await terminal.change(
        `created the team ${name}`,
        submitDecision(connection, options, { kind: 'manage', subjects: [], team: { id, name }, nowMs: Date.now() }),
      )
    if (holder === undefined) await terminal.change(`claimed the name ${name}`, claimName(connection, signer, name))
  }
  return { id, name, isNew, create }
}

const found = (connection: Connection, path: string): Promise<JsonObject | undefined> =>
  connection
    .client()
    .read(path)
    .catch((error: unknown) =>
      error instanceof RollcallError && error.http === 404 ? undefined : Promise.reject(error),
    )

const conflict = (message: string): CommandError => new CommandError({ code: 'conflict', exit: EXIT.rejected, message })

const claimName = async (connection: Connection, signer: Signer, name: string): Promise<void> => {
  const developer = new DeveloperClient({ ...connection.clientOptions(connection.registries.urls), signer })
  await developer.register({ name, handle: name }).catch((error: unknown) => {
    if (error instanceof RollcallError && error.code === 'already_registered') return developer.claimHandle(name)
    throw error
  })
}

export const tokensOfTeam = async (
  connection: Connection,
  options: DataOptions,
  id: DeveloperId,
): Promise<readonly string[]> =>
  (await listClusterTokens(connection, options))
    .filter(({ teams }) => teams.some((team) => team.developer_id === id))
    .map((token) => token.id)

/** Each revocation waits for the other nodes, so one that hangs would hold up the next. */
const TOKENS_AT_ONCE = 50

export const removeTeam = async (
  terminal: Terminal,
  connection: Connection,
  options: DataOptions,
  { developer_id: id, name }: Pick<ListedTeam, 'developer_id' | 'name'>,
  tokens: readonly string[],
): Promise<ConfirmationJson> => {
  const revoke = (token: string): Promise<unknown> =>
    terminal.change(`revoked tokens of the team ${name}`, revokeClusterToken(connection, options, token))
  // First the tokens, with which running programs would register again.
  for (let at = 0; at < tokens.length; at += TOKENS_AT_ONCE)
    await Promise.all(tokens.slice(at, at + TOKENS_AT_ONCE).map(revoke))
  return decideAll(terminal, connection, options, { kind: 'remove', subjects: [id] }, () => `removed the team ${name}`)
}
