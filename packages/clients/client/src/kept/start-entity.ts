/** Keeps one entity listed while its program runs: record, heartbeats and the check of the token. */
import type { EntityId, Signer } from '@rollcall/protocol'
import type { Entity, EntityFields } from '../answers.ts'
import type { ClientOptions, RegisterOptions } from '../client.ts'
import { systemClock, systemRandom } from '../clock.ts'
import { RollcallError } from '../errors.ts'
import { nodeWebSocket } from '../node-web-socket.ts'
import { type HeartbeatOptions, HeartbeatSession, type StopOptions } from '../session/heartbeat-session.ts'
import { KeptRecord } from './kept-record.ts'
import { Repairs } from './repairs.ts'
import { watchToken } from './watch-token.ts'

/** `signal` limits only the start. Warnings go to `onWarning`, else to `log`, else to `process.emitWarning`. */
export interface EntityOptions extends ClientOptions, RegisterOptions, Pick<HeartbeatOptions, 'health' | 'log'> {
  readonly signer: Signer
}

/** A running program that keeps its entity listed. */
export interface Instance {
  readonly id: EntityId
  readonly session: HeartbeatSession
  /** Resolves after `stop` with undefined, or with the error if the owner or the operator ends the entity. */
  readonly ended: Promise<RollcallError | undefined>
  /** Sets these fields. If it rejects for another reason than the fields, they are written later. */
  update(fields: EntityFields): Promise<Entity>
  /** Says goodbye. */
  stop(options?: StopOptions): Promise<void>
}

/** Errors of a session that a write repairs, or explains. */
const ABOUT_RECORD = new Set(['entity_not_found', 'entity_deregistered', 'secret_revoked'])
const WORTH_A_WARNING = new Set(['superseded', 'protocol_incompatible'])

const ERROR_OF_CLOSE: Readonly<Record<string, RollcallError['code']>> = {
  revoked: 'secret_revoked',
  deregistered: 'entity_deregistered',
}

const warnProcess = (text: string): void => process.emitWarning(text, 'RollcallWarning')

/**
 * Registers an entity like `client.ensure`, and keeps it active and its record current. Resolves after the registration.
 * From then on, trouble at the registry only causes a warning.
 *
 * @param given the fields, or a function that is called before each write.
 * @throws RollcallError like `client.ensure`.
 */
export const startEntity = async (
  given: EntityFields | (() => EntityFields),
  options: EntityOptions,
): Promise<Instance> => {
  const fields = typeof given === 'function' ? given : () => given
  const { signal: startSignal, ...rest } = options
  const { registries, signer, type, clock = systemClock, random = systemRandom } = rest
  const record = new KeptRecord({ ...rest, registries: () => registries, register: rest })
  await record.write(fields(), startSignal && { signal: startSignal })
  // Gossip may not have reached the other nodes yet.
  let node = record.registry
  const session = new HeartbeatSession({
    ...rest,
    registries: [node, ...registries],
    entities: [{ signer, ...(type && { type }) }],
    WebSocket: nodeWebSocket,
    isEnd: (refusal) => record.isEnd(refusal),
  })
  const stopped = new AbortController()
  const { signal } = stopped
  const warn = (text: string): void => (rest.onWarning ?? rest.log ?? warnProcess)(text)
  let failure: RollcallError | undefined
  const repairs = new Repairs({
    record,
    fields,
    clock,
    random,
    signal,
    warn,
    onWritten: (outcome) => outcome === 'registered' && session.beatNow(),
    onEnd: (error) => {
      failure = error
      void stop({ goodbye: false })
    },
  })
  session.on('closed', ({ nextUrl }) => {
    node = nextUrl
  })
  session.on('served', ({ updatedAtMs }) => record.isCurrent(updatedAtMs) || repairs.request(node))
  session.on('error', (error) => {
    if (error.final) return
    if (ABOUT_RECORD.has(error.code)) repairs.request(node)
    else if (WORTH_A_WARNING.has(error.code)) repairs.warnOnce(error)
  })
  const ended = session.stopped.then((reason) => {
    stopped.abort()
    return reason === undefined
      ? failure
      : new RollcallError(ERROR_OF_CLOSE[reason.code] ?? 'forbidden', reason.message)
  })
  const stop = (how?: StopOptions): Promise<void> => {
    stopped.abort()
    return session.stop(how)
  }
  session.start()
  void watchToken({ ...rest, warn, signal })
  return { id: record.id, session, ended, stop, update: (changes) => repairs.update(changes) }
}
