/** Admits instances of services, and removes them when their key ends or they stay inactive (O3, O4). */
import {
  developerIdOf,
  type EntityRecord,
  type EntryDelta,
  type Failure,
  fail,
  keyValidUntilMs,
  recordIn,
  type ServiceProof,
  type ServiceRecord,
  serviceEvidenceJson,
} from '@rollcall/protocol'
import type { RejectionReason } from '../engine/effects.ts'
import type { StepContext } from '../engine/step-context.ts'
import { beatOfUse, type Liveness } from '../liveness/rules.ts'
import { sameRegistration } from '../merge/order.ts'
import { type CoreSettings, leaseMs } from '../settings.ts'
import type { EntityState, RegistryState } from '../state/state.ts'

const EXPIRE_DEFAULT_MS = 600_000
export const EXPIRE_MAX_MS: number = 30 * 86_400_000

/** Returns the shortest time of inactivity with which a silent instance stays for two leases after its last beat. */
export const expireMinMs = (settings: CoreSettings): number => 2 * leaseMs(settings) - settings.thresholdMs

/** Returns the time for which the instances of a service may stay inactive. */
export const expireMsOf = ({ expireMs = EXPIRE_DEFAULT_MS }: ServiceRecord, settings: CoreSettings): number =>
  Math.max(expireMinMs(settings), Math.min(expireMs, EXPIRE_MAX_MS))

/** The watcher of a team deregisters what it no longer wants, and until then shows why an instance fails. */
const expireMsOfInstance = (state: RegistryState, service: ServiceRecord, record: EntityRecord): number =>
  state.decisions.teams.get(service.developerId) !== undefined && record.profile.observedBy !== undefined
    ? EXPIRE_MAX_MS
    : expireMsOf(service, state.settings)

/** Returns the time until which the key of an instance is valid. An edge node trusts the full nodes until it knows better. */
const validUntilMs = (state: RegistryState, proof: ServiceProof, registeredAtMs: number): number => {
  const service = state.services.get(proof.id)
  if (service !== undefined)
    return registeredAtMs <= (service.removedAtMs ?? -1) ? -1 : keyValidUntilMs(service, proof.serviceKey)
  return state.isEdge() && !state.entities.has(proof.id) ? Number.POSITIVE_INFINITY : -1
}

/** Returns the reason for rejecting the registration of an instance, or undefined. */
export const secretProblem = (
  { state, nodeMs }: StepContext,
  { service: proof, registeredAtMs }: EntityRecord,
): Failure | undefined => {
  if (proof === undefined || nodeMs < validUntilMs(state, proof, registeredAtMs)) return undefined
  const details = endDetails(state, proof)
  return state.services.get(proof.id) === undefined
    ? fail(
        'service_not_found',
        `the service ${proof.name} of this secret was removed, or belongs to another registry`,
        details,
      )
    : fail(
        'secret_revoked',
        `this is not the current secret of the service ${proof.name}: it was rotated, or never valid`,
        details,
      )
}

/** Returns what lets an instance tell the end of its key from a node that is behind (O8). */
const endDetails = ({ entities, decisions }: RegistryState, { id, publicKey }: ServiceProof): Failure['details'] => {
  const entry = entities.get(id)?.entry
  if (entry?.kind === 'service' || entry?.kind === 'tombstone') return { service_keys: serviceEvidenceJson(entry) }
  const removedMs = Math.max(decisions.removedAtMs(id), decisions.removedAtMs(developerIdOf(publicKey)))
  return removedMs < 0 ? undefined : { removed_ms: removedMs }
}

/** Returns the reason for rejecting an instance that a peer sent, or undefined. A sync repeats one that came before its service. */
export const instanceRejection = ({ state, nodeMs }: StepContext, delta: EntryDelta): RejectionReason | undefined => {
  const record = recordIn(delta.entry)
  if (record?.service === undefined) return undefined
  if (nodeMs >= validUntilMs(state, record.service, record.registeredAtMs)) return 'revoked'
  const service = state.services.get(record.service.id)
  const held = state.entities.get(record.id)
  if (service === undefined || (held !== undefined && sameRegistration(held.entry, record))) return undefined
  const sinceMs = inactiveSinceMs(state, record, delta.beat)
  return nodeMs >= sinceMs + expireMsOfInstance(state, service, record) ? 'expired' : undefined
}

/** Returns the time from which an instance is inactive unless it sends another beat. */
const inactiveSinceMs = (
  { settings }: RegistryState,
  { registeredAtMs }: EntityRecord,
  beat: EntryDelta['beat'],
): number => {
  if (beat?.status === 'inactive') return Math.max(beat.timeMs, registeredAtMs)
  return Math.max(beat?.timeMs ?? 0, registeredAtMs) + settings.thresholdMs
}

/** Only the home node knows the last beat. Its silence tells the time to the others, so that all remove the instance together. */
const lastSilenceMs = ({ settings }: RegistryState, { silenceMs }: Liveness): number => silenceMs + settings.thresholdMs

/** Checks at most `limit` instances that may have ended. Returns their number. */
export const endInstances = (context: StepContext, limit: number): number => {
  const { state, nodeMs } = context
  const due = state.services.checks.takeUpTo(nodeMs, limit)
  for (const id of due) {
    const entity = state.entities.get(id)
    const record = recordIn(entity?.entry)
    if (entity === undefined || record?.service === undefined) continue
    const revokedMs = validUntilMs(state, record.service, record.registeredAtMs)
    const expiredMs = expiryMs(context, entity, record)
    if (nodeMs >= revokedMs) {
      context.remove(id, 'revoked')
      context.revoke.push({ id, reason: 'revoked', details: endDetails(state, record.service) })
    } else if (nodeMs >= expiredMs) context.remove(id, 'expired')
    else state.services.checks.set(id, Math.min(revokedMs, expiredMs))
  }
  return due.length
}

/** Returns the earliest time at which an instance can expire. */
const expiryMs = ({ state, nodeMs, monotonicMs }: StepContext, { live }: EntityState, record: EntityRecord): number => {
  const service = record.service && state.services.get(record.service.id)
  const expireMs = service === undefined ? EXPIRE_DEFAULT_MS : expireMsOfInstance(state, service, record)
  // A goodbye can arrive at any moment, and the clock of its sender may be behind.
  const afterGoodbyeMs = nodeMs + Math.max(1, expireMs - state.settings.skewMs)
  if (live.active || service === undefined) return afterGoodbyeMs
  const sinceMs = Math.max(inactiveSinceMs(state, record, beatOfUse(live)), lastSilenceMs(state, live))
  // After a start or a stall, the beats that this node missed are fetched first (L5a).
  const heldUntilMs = nodeMs + state.leasesHeldUntilMs - monotonicMs
  return Math.min(afterGoodbyeMs, Math.max(sinceMs + expireMs, heldUntilMs))
}
