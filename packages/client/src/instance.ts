/** Instances of a service on Node. Each has a new key that exists only in memory. */
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import {
  type EntityId,
  entityIdOf,
  type JsonObject,
  parseServiceSecret,
  type Signer,
  serviceProofJson,
} from '@rollcall/protocol'
import type { EntityFields } from './answers.ts'
import { type ClientOptions, RollcallClient, type TokenOptions } from './client.ts'
import { environmentToken } from './environment-token.ts'
import { RollcallError } from './errors.ts'
import { type ExposeOptions, Tunnel } from './expose/tunnel.ts'
import type { Token } from './http/with-token.ts'
import { nodeWebSocket } from './node-web-socket.ts'
import { type HeartbeatOptions, HeartbeatSession, type StopOptions } from './session/heartbeat-session.ts'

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

export interface Instance {
  readonly id: EntityId
  readonly session: HeartbeatSession
  /** Resolves after `stop` with undefined, or with the error if the registry ends the instance, such as `secret_revoked`. */
  readonly ended: Promise<RollcallError | undefined>
  /** Says goodbye. */
  stop(options?: StopOptions): Promise<void>
}

/**
 * Registers a new instance of a service and keeps it active. It registers again if it has expired. Resolves after the
 * registration. @throws RollcallError `secret_revoked`, `service_not_found`, `unreachable`, …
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
  const client = new RollcallClient({ ...environmentToken(), ...rest, registries, signer })
  const tunnel =
    expose === undefined
      ? undefined
      : await Tunnel.prepare({ ...environmentToken(), ...rest, registries, signer, expose, ...(signal && { signal }) })
  const register = (until: AbortSignal | undefined) =>
    client.ensure({ name, ...fields, ...tunnel?.fields }, { ...rest, serviceProof, ...(until && { signal: until }) })
  await register(signal)
  const session = new HeartbeatSession({
    ...rest,
    // Gossip may not have reached the other nodes yet.
    registries: [client.registry, ...registries],
    entities: [{ signer }],
    WebSocket: nodeWebSocket,
  })
  const stopped = new AbortController()
  let failure: RollcallError | undefined
  let isRegistering = false
  const registerAgain = async (): Promise<void> => {
    isRegistering = true
    try {
      if ((await register(stopped.signal)).outcome === 'registered') session.beatNow()
    } catch (error) {
      if (stopped.signal.aborted) return
      options.log?.(`[heartbeat] not registered again: ${String(error)}`)
      // After other errors, the next attempt of the session leads here again.
      if (!(error instanceof RollcallError) || error.retryable) return
      failure = error
      await session.stop({ goodbye: false })
    } finally {
      isRegistering = false
    }
  }
  session.on('error', ({ code }) => {
    if (code === 'entity_not_found' && !isRegistering) void registerAgain()
  })
  session.start()
  tunnel?.start()
  const ended = session.stopped.then(async (reason) => {
    stopped.abort()
    await tunnel?.stop()
    return reason === undefined
      ? failure
      : new RollcallError(ERROR_OF_CLOSE[reason.code] ?? 'forbidden', reason.message)
  })
  const stop = async (how?: StopOptions): Promise<void> => {
    await session.stop(how)
    await ended
  }
  return { id: entityIdOf('agent', signer.publicKey), session, ended, stop }
}

const ERROR_OF_CLOSE: Readonly<Record<string, RollcallError['code']>> = {
  revoked: 'secret_revoked',
  deregistered: 'entity_deregistered',
  protocol_incompatible: 'protocol_incompatible',
}
