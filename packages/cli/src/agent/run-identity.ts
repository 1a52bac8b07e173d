/** Decides for whom `rollcall run` sends heartbeats: a new instance of a service, or the entity of a key file. */
import type { EntityFields, RegisterOptions, Team } from '@rollcall/client'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { foldText, nameProblem, parseFqan, quoteText, type Signer } from '@rollcall/protocol'
import { teamInUse } from '../credentials/developer.ts'
import { entityKey } from '../credentials/entity-key.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { endpointKey } from './endpoint-key.ts'
import { type ProfileOptions, profileFields } from './profile-options.ts'

export interface RunIdentity {
  readonly signer: Signer
  readonly fields: EntityFields
  readonly proof: Pick<RegisterOptions, 'developerProof' | 'serviceProof' | 'teamService'>
  /** False if the endpoint has to provide the name. */
  readonly isNamed: boolean
}

export const runIdentity = async (
  context: Context,
  options: ProfileOptions & { readonly key?: string; readonly expose?: string },
  /** URL or command that will be read. */
  endpoint: string | readonly string[] | undefined,
): Promise<RunIdentity> => {
  const fields = profileFields(options, { allowCredentials: true })
  const secret = context.environment.ROLLCALL_SERVICE?.trim()
  // An empty variable without a name is most likely a secret that did not arrive.
  if (secret === undefined || (secret === '' && fields.name !== undefined)) {
    const team = (options.developerKey ?? options.index) === undefined ? teamInUse(context) : undefined
    if (team !== undefined && fields.name !== undefined)
      return teamInstance(team, foldText(fields.name).replace(new RegExp(`^${team.name}/`), ''), fields, endpoint)
    const { pair, developerProof, isNamed } =
      fields.name === undefined && endpoint !== undefined
        ? await endpointKey(context, options, endpoint)
        : { ...(await entityKey(context, options)), isNamed: true }
    const proof = developerProof === undefined ? {} : { developerProof }
    return { signer: nativeSigner(pair.seed), fields, proof, isNamed }
  }
  if (secret === '') throw new UsageError('ROLLCALL_SERVICE is empty: set it to the secret of a service, or unset it.')
  if ((options.key ?? options.developerKey ?? options.index) !== undefined)
    throw new UsageError(
      'an instance gets a new key at each start: omit --key, --developer-key and --index, or unset ROLLCALL_SERVICE.',
    )
  const { signer, name, serviceProof } = await keyOf(secret)
  requireAddress(name, fields, endpoint)
  if (fields.name !== undefined && foldText(fields.name) !== name)
    throw new UsageError(`an instance has the name of its service, ${name}: omit --name, or unset ROLLCALL_SERVICE.`)
  return { signer, fields: { ...fields, name }, proof: { serviceProof }, isNamed: true }
}

const requireAddress = (name: string, fields: EntityFields, endpoint: unknown): void => {
  if (!fields.entity_url && !Array.isArray(endpoint))
    throw new UsageError(`an instance of ${name} needs --url, at which callers reach it.`)
}

const teamInstance = (team: Team, name: string, fields: EntityFields, endpoint: unknown): RunIdentity => {
  if (name.includes('/') && (parseFqan(name)?.handle ?? team.name) !== team.name)
    throw new UsageError(`the token belongs to the team ${team.name}, and cannot register ${quoteText(name)}.`)
  const problem = nameProblem(name)
  if (problem !== undefined)
    throw new UsageError(`invalid name ${quoteText(name)} of a service of ${team.name}: ${problem}.`)
  requireAddress(name, fields, endpoint)
  const signer = nativeSigner(generateSeed())
  return { signer, fields: { ...fields, name }, proof: team.join(name, signer.publicKey), isNamed: true }
}

const keyOf = async (secret: string) => {
  const { instanceKey } = await import('@rollcall/client/node')
  try {
    return instanceKey(secret)
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(`invalid ROLLCALL_SERVICE: ${error.message}.`) : error
  }
}
