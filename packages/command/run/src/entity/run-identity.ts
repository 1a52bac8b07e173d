/** Decides for whom `rollcall run` sends heartbeats: a new instance of a service, or the entity of a key file. */

import type { EntityFields, RegisterOptions, Team } from '@rollcall/client'
import { type Connection, teamInUse } from '@rollcall/connection'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { foldText, nameProblem, parseFqan, parseServiceSecret, quoteText, type Signer } from '@rollcall/protocol'
import { entityKey, type ProfileOptions } from '@rollcall/services'
import { type Terminal, UsageError } from '@rollcall/terminal'
import type { Target } from '@rollcall/watcher/command'
import { endpointKey, endpointOf } from './endpoint-key.ts'

export interface RunIdentity {
  readonly signer: Signer
  /** That of the team, or of the secret of the service. */
  readonly serviceKey?: Signer | undefined
  readonly fields: EntityFields
  readonly proof: Pick<RegisterOptions, 'developerProof' | 'serviceProof' | 'teamService'>
  /** False if the key is that of one endpoint, which alone describes the instance. */
  readonly sharesRecord: boolean
}

export const runIdentity = async (
  terminal: Terminal,
  connection: Connection,
  options: ProfileOptions & { readonly key?: string; readonly expose?: string },
  target: Target,
): Promise<RunIdentity> => {
  const { fields } = target
  const endpoint = endpointOf(target)
  const secret = terminal.environment.ROLLCALL_SERVICE?.trim()
  // An empty variable without a name is most likely a secret that did not arrive.
  if (secret === undefined || (secret === '' && fields.name !== undefined)) {
    const team = (options.developerKey ?? options.index) === undefined ? teamInUse(connection) : undefined
    if (team !== undefined && fields.name !== undefined)
      return teamInstance(team, foldText(fields.name).replace(new RegExp(`^${team.name}/`), ''), target)
    const { pair, developerProof, sharesRecord } =
      fields.name === undefined && endpoint !== undefined
        ? await endpointKey(terminal, connection, options, endpoint)
        : { ...(await entityKey(terminal, connection, options)), sharesRecord: true }
    const proof = developerProof === undefined ? {} : { developerProof }
    return { signer: nativeSigner(pair.seed), fields, proof, sharesRecord }
  }
  if (secret === '') throw new UsageError('ROLLCALL_SERVICE is empty: set it to the secret of a service, or unset it.')
  if ((options.key ?? options.developerKey ?? options.index) !== undefined)
    throw new UsageError(
      'an instance gets a new key at each start: omit --key, --developer-key and --index, or unset ROLLCALL_SERVICE.',
    )
  const { signer, serviceKey, name, serviceProof } = await keyOf(secret)
  requireAddress(name, target)
  if (fields.name !== undefined && foldText(fields.name) !== name)
    throw new UsageError(`an instance has the name of its service, ${name}: omit --name, or unset ROLLCALL_SERVICE.`)
  return { signer, serviceKey, fields: { ...fields, name }, proof: { serviceProof }, sharesRecord: true }
}

const requireAddress = (name: string, { address, command }: Target): void => {
  if ((address ?? command) === undefined)
    throw new UsageError(`an instance of ${name} needs --url, at which callers reach it.`)
}

const teamInstance = (team: Team, name: string, target: Target): RunIdentity => {
  if (name.includes('/') && (parseFqan(name)?.handle ?? team.name) !== team.name)
    throw new UsageError(`the token belongs to the team ${team.name}, and cannot register ${quoteText(name)}.`)
  const problem = nameProblem(name)
  if (problem !== undefined)
    throw new UsageError(`invalid name ${quoteText(name)} of a service of ${team.name}: ${problem}.`)
  requireAddress(name, target)
  const signer = nativeSigner(generateSeed())
  const proof = team.join(name, signer.publicKey)
  return { signer, serviceKey: team.signer, fields: { ...target.fields, name }, proof, sharesRecord: true }
}

const keyOf = async (secret: string) => {
  const { instanceKey } = await import('@rollcall/client/node')
  try {
    const parsed = parseServiceSecret(secret)
    return { ...instanceKey(secret), serviceKey: parsed.ok ? nativeSigner(parsed.value.seed) : undefined }
  } catch (error) {
    throw error instanceof RangeError ? new UsageError(`invalid ROLLCALL_SERVICE: ${error.message}.`) : error
  }
}
