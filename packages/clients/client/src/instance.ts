/** Instances of a service on Node. Each has a new key that exists only in memory. */
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { foldText, type JsonObject, parseServiceSecret, type Signer, serviceProofJson } from '@rollcall/protocol'
import type { EntityFields } from './answers.ts'
import type { ClientOptions, TokenOptions } from './client.ts'
import { environmentToken } from './environment-token.ts'
import { type ExposeOptions, Tunnel } from './expose/tunnel.ts'
import { type Token, textOfToken } from './http/with-token.ts'
import { type Instance, startEntity } from './kept/start-entity.ts'
import type { HeartbeatOptions, StopOptions } from './session/heartbeat-session.ts'
import { Team, type TeamService } from './team.ts'

export interface InstanceKey {
  readonly signer: Signer
  /** Name of the service, which is also the name of the instance. */
  readonly name: string
  /** For the option `serviceProof` of `register` and `ensure`. */
  readonly serviceProof: JsonObject
  /** Present if a team's token takes the place of the secret. */
  readonly teamService?: TeamService
}

/** Creates the key of a new instance. @throws RangeError if the secret is invalid. The message does not contain it. */
export const instanceKey = (secret: string): InstanceKey => {
  const parsed = parseServiceSecret(secret)
  if (!parsed.ok) throw new RangeError(parsed.message)
  const signer = nativeSigner(generateSeed())
  const serviceProof = serviceProofJson(parsed.value, nativeSigner(parsed.value.seed), signer.publicKey)
  return { signer, name: parsed.value.name, serviceProof }
}

const teamInstanceKey = async (token: Token | undefined, given: string | undefined): Promise<InstanceKey> => {
  const team = token && Team.ofToken((await textOfToken(token)) ?? '', nativeSigner)
  if (!team)
    throw new RangeError(
      'an instance needs the option `secret` or the environment variable ROLLCALL_SERVICE, or a token from `rollcall team token`',
    )
  if (!given) throw new RangeError('with the token of a team, an instance needs the field `name` of its service')
  const [name, signer] = [foldText(given), nativeSigner(generateSeed())]
  return { signer, name, ...team.join(name, signer.publicKey) }
}

export interface InstanceOptions
  extends TokenOptions,
    Partial<ExposeOptions>,
    Pick<HeartbeatOptions, 'health' | 'log'>,
    Pick<ClientOptions, 'onWarning'> {
  /** Default: the variable ROLLCALL_TOKEN, or the file that ROLLCALL_TOKEN_FILE names. */
  readonly token?: Token
  /** Default: the variable ROLLCALL_SERVICE. A team's token and the field `name` do without one. */
  readonly secret?: string
  /** Default: the variable ROLLCALL_REGISTRY_URL, or a node on this machine. */
  readonly registries?: readonly string[]
}

/**
 * Registers a new instance of a service and keeps it listed, like `startEntity`.
 * @throws RollcallError `secret_revoked`, `service_not_found`, `unreachable`, …
 *
 * @example
 * const instance = await startInstance({ entity_url: 'http://10.0.0.7:5000', version: '2.0.0' })
 */
export const startInstance = async (fields: EntityFields, options: InstanceOptions = {}): Promise<Instance> => {
  const { ROLLCALL_SERVICE, ROLLCALL_REGISTRY_URL } = process.env
  const {
    secret = ROLLCALL_SERVICE,
    registries = [ROLLCALL_REGISTRY_URL || 'http://127.0.0.1:8081'],
    signal,
    expose,
    ...rest
  } = options
  const own = { ...environmentToken(), ...rest }
  const { signer, name, ...proof } = secret ? instanceKey(secret) : await teamInstanceKey(own.token, fields.name)
  const shared = { ...own, registries, signer, ...(signal && { signal }) }
  const tunnel = expose === undefined ? undefined : await Tunnel.prepare({ ...shared, expose })
  const entity = await startEntity(
    // The address changes when the tunnel moves to another relay.
    () => ({ name, ...fields, ...(proof.teamService && { name }), ...tunnel?.fields }),
    { ...shared, ...proof },
  )
  tunnel?.start()
  const ended = entity.ended.finally(() => tunnel?.stop())
  const stop = async (how?: StopOptions): Promise<void> => {
    await entity.stop(how)
    await ended
  }
  return { ...entity, ended, stop }
}
