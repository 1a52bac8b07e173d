/** Operations of developers on their services: create, update and remove (O1). Signatures are already verified. */
import {
  developerIdOf,
  type Failure,
  fail,
  type JsonObject,
  makeServiceRecord,
  makeTombstone,
  type Operation,
  ok,
  type Result,
  type ServiceIdentity,
  type ServiceRecord,
  serviceIn,
  serviceKeysProblem,
  serviceRecordWith,
} from '@rollcall/protocol'
import { writeProblem } from '../admission/capacity.ts'
import { EXPIRE_MAX_MS, expireMinMs } from '../admission/instances.ts'
import type { StepContext } from '../engine/step-context.ts'
import { admit, type OperationResult, withOperationTime } from '../operations/operations.ts'
import type { RegistryState } from '../state/state.ts'

export const serviceOperation = (
  context: StepContext,
  { service, operation }: { readonly service: ServiceIdentity; readonly operation: Operation },
): OperationResult => {
  const { state } = context
  const { id, publicKey, name } = service
  const content = admit(context, operation)
  if (!content.ok) return content
  const held = state.entities.get(id)?.entry
  const live = serviceIn(held)
  if (operation.kind === 'create_service' && live !== undefined)
    return fail('already_registered', `the service ${name} exists already; rotate it to get a new secret`)
  if (operation.kind !== 'create_service' && live === undefined)
    return fail('service_not_found', `this team or key has no service ${name}`)
  const accepted = withOperationTime(context, held ?? context.dormant.get(id), operation, content.value)
  if (!accepted.ok) return accepted
  const next =
    operation.kind === 'remove_service'
      ? makeTombstone({ id, publicKey, operation, registration: undefined })
      : changed(state, live ?? service, { operation, body: content.value.body })
  if (!next.ok) return next
  context.join(next.value, 'owner', { own: true })
  return ok({ id, timeMs: content.value.issuedAtMs ?? context.nodeMs })
}

const changed = (
  state: RegistryState,
  service: ServiceRecord | ServiceIdentity,
  { operation, body }: { readonly operation: Operation; readonly body: JsonObject },
): Result<ServiceRecord> => {
  const isNew = !('kind' in service)
  const problem =
    (isNew || body.keys !== undefined ? serviceKeysProblem(body.keys) : undefined) ??
    expiryProblem(state, body) ??
    (isNew ? quotaProblem(state, service) : undefined)
  if (problem !== undefined) return problem
  const next = isNew
    ? makeServiceRecord({ ...service, operations: [operation] })
    : serviceRecordWith(service, [operation])
  return next.ok ? (writeProblem(state, next.value) ?? next) : next
}

const quotaProblem = ({ services, settings }: RegistryState, { publicKey }: ServiceIdentity): Failure | undefined => {
  const count = services.countOf(developerIdOf(publicKey))
  return count < settings.entitiesPerDeveloperMax
    ? undefined
    : fail('quota_exceeded', `this team or key has ${count} services, the maximum (limits.entities_per_developer)`)
}

const expiryProblem = ({ settings }: RegistryState, { expire_seconds: seconds }: JsonObject): Failure | undefined => {
  const [least, most] = [Math.ceil(expireMinMs(settings) / 1_000), EXPIRE_MAX_MS / 1_000]
  if (seconds === undefined || seconds === null) return undefined
  if (typeof seconds === 'number' && seconds >= least && seconds <= most) return undefined
  const why = 'an instance must stay for two leases after its last heartbeat'
  return fail('validation_failed', `expire_seconds is not a number from ${least} to ${most}: ${why}`, {
    field: 'expire_seconds',
  })
}
