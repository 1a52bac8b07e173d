/** Instances of a service on Node. Each has a new key that exists only in memory. */
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { type JsonObject, parseServiceSecret, type Signer, serviceProofJson } from '@rollcall/protocol'
import type { EntityFields } from './answers.ts'
import type { ClientOptions, TokenOptions } from './client.ts'
import { environmentToken } from './environment-token.ts'
import { type ExposeOptions, Tunnel } from './expose/tunnel.ts'
import type { Token } from './http/with-token.ts'
import { type Instance, startEntity } from './kept/start-entity.ts'
import type { HeartbeatOptions, StopOptions } from './session/heartbeat-session.ts'

export interface InstanceKey {
  readonly signer: Signer
  /** Name of the service, which is also the name of the instance. */
  readonly name: string
  /** For the option `serviceProof` of `register` and `ensure`. */
  readonly serviceProof: JsonObject
}

/** Creates the key of a new instance. @throws RangeError if the secret is invalid. The message does not contain it. */
export const instanceKey = (secret: string): InstanceKey => {
  const parsed = parseServiceSecret(secret)
  if (!parsed.ok) throw new RangeError(parsed.message)
  const signer = nativeSigner(generateSeed())
  const serviceProof = serviceProofJson(parsed.value, nativeSigner(parsed.value.seed), signer.publicKey)
  return { signer, name: parsed.value.name, serviceProof }
}

export interface InstanceOptions
  extends TokenOptions,
    Partial<ExposeOptions>,
    Pick<HeartbeatOptions, 'health' | 'log'>,
    Pick<ClientOptions, 'onWarning'> {
  /** Default: the variable ROLLCALL_TOKEN, or the file that ROLLCALL_TOKEN_FILE names. */
  readonly token?: Token
  /** Default: the variable ROLLCALL_SERVICE. */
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
  if (!secret) throw new RangeError('an instance needs the option `secret` or the variable ROLLCALL_SERVICE')
  const { signer, name, serviceProof } = instanceKey(secret)
  const shared = { ...environmentToken(), ...rest, registries, signer, ...(signal && { signal }) }
  const tunnel = expose === undefined ? undefined : await Tunnel.prepare({ ...shared, expose })
  const entity = await startEntity(
    // The address changes when the tunnel moves to another relay.
    () => ({ name, ...fields, ...tunnel?.fields }),
    { ...shared, serviceProof },
  )
  tunnel?.start()
  const ended = entity.ended.finally(() => tunnel?.stop())
  const stop = async (how?: StopOptions): Promise<void> => {
    await entity.stop(how)
    await ended
  }
  return { ...entity, ended, stop }
}
