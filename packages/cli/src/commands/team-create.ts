import { DeveloperClient, RollcallError } from '@rollcall/client'
import type { DeveloperId, JsonObject, Signer } from '@rollcall/protocol'
import type { Command } from 'commander'
import { submitDecision } from '../credentials/decide.ts'
import { listTeams, type TeamKeyOptions, teamKey, withTeamName } from '../credentials/teams.ts'
import { withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT } from '../program/failure.ts'

/** `rollcall team create`: makes a managed team. A repetition completes what is missing. */
export const teamCreate = (command: Command) => {
  withDataOptions(withTeamName(command.description('create a team; needs the cluster key'))).option(
    '--from-key <file>',
    'key of an existing developer, who becomes this team and keeps its ids',
  )
  return async (context: Context, name: string, options: TeamKeyOptions): Promise<undefined> => {
    const { id, signer } = await teamKey(context, name, options)
    const teams = await context.progress('creating', listTeams(context))
    const [holder, developer] = await Promise.all([
      found(context, `/v1/handles/${name}`),
      found(context, `/v1/developers/${id}`),
    ])
    const other = holder?.developer_id ?? teams.find((team) => team.name === name)?.developer_id ?? id
    if (other !== id && teams.some((team) => team.developer_id === other))
      throw conflict(`the team ${name} exists with another key`)
    if (other !== id)
      throw conflict(`the name ${name} belongs to ${other}; to make that developer a team, pass its key as --from-key`)
    const handle = developer?.dev_handle || teams.find((team) => team.developer_id === id)?.name || name
    if (handle !== name)
      throw conflict(`this key has the name ${handle}; run \`rollcall team create ${handle}\` with it`)
    const isNew = !teams.some((team) => team.developer_id === id)
    // Comes first: it is refused while old nodes run, and nothing has changed then.
    if (isNew)
      await submitDecision(context, options, {
        kind: 'manage',
        subjects: [],
        team: { id, name },
        nowMs: context.nowMs(),
      })
    if (holder === undefined) await claimName(context, signer, name)
    print(context, { id, name, isNew }, options)
  }
}

const found = (context: Context, path: string): Promise<JsonObject | undefined> =>
  context
    .client()
    .read(path)
    .catch((error: unknown) =>
      error instanceof RollcallError && error.http === 404 ? undefined : Promise.reject(error),
    )

const conflict = (message: string): CommandError => new CommandError({ code: 'conflict', exit: EXIT.rejected, message })

const claimName = async (context: Context, signer: Signer, name: string): Promise<void> => {
  const developer = new DeveloperClient({ ...context.clientOptions(context.registries.urls), signer })
  await developer.register({ name, handle: name }).catch((error: unknown) => {
    if (error instanceof RollcallError && error.code === 'already_registered') return developer.claimHandle(name)
    if (!(error instanceof RollcallError) || error.details?.setting === undefined) throw error
    const message = `${error.message}; add ${developer.id} to registration.developers, and repeat this command`
    throw new RollcallError(error.code, message, error)
  })
}

const print = (
  context: Context,
  { id, name, isNew }: { readonly id: DeveloperId; readonly name: string; readonly isNew: boolean },
  { data, fromKey }: TeamKeyOptions,
): void => {
  context.result({
    json: { name, developer_id: id, created: isNew },
    quiet: [id],
    human: [isNew ? `created the team ${name}` : `the team ${name} exists`],
    notes: [
      `give each person a token: rollcall team token ${name} --note WHO${data ? ` --data ${data}` : ''}${fromKey ? ` --from-key ${fromKey}` : ''}`,
    ],
  })
  if (fromKey !== undefined && isNew)
    context.warn(
      `from now on, every write of ${name} needs one of its tokens, which Zynd's clients cannot send. Keep ${fromKey}: \`team token\` needs it`,
    )
}
