/**
 * Operations of developers on their own records: register, update, deregister, claim and release a handle (N1, N2).
 * Merging and tombstones work as for entities. Developers have no heartbeats.
 */
import {
  DEVELOPER_UPDATE_MEMBERS,
  type DeveloperId,
  type DeveloperRecord,
  developerFieldsSet,
  developerIn,
  developerProblem,
  developerRecordWith,
  type Failure,
  fail,
  makeDeveloperRecord,
  makeTombstone,
  type Operation,
  type OperationContent,
  ok,
} from '@rollcall/protocol'
import { writeProblem } from '../admission/capacity.ts'
import type { StepContext } from '../engine/step-context.ts'
import { handleKey } from '../names/claims.ts'
import { admit, formProblem, hasOnly, type OperationResult, replaces, withOperationTime } from './operations.ts'

interface DeveloperOperation {
  readonly id: DeveloperId
  readonly operation: Operation
  readonly publicKey: Uint8Array
}

export const developerOperation = (context: StepContext, event: DeveloperOperation): OperationResult => {
  const { id, publicKey } = event
  const content = admit(context, event.operation)
  if (!content.ok) return content
  const held = context.state.entities.get(id)?.entry
  const live = developerIn(held)
  const check = event.operation.kind === 'register_developer' ? registrationProblem : updateProblem
  const rejected = check(event.operation, id, live)
  if (rejected !== undefined) return rejected
  const accepted = withOperationTime(context, held ?? context.dormant.get(id), event.operation, content.value)
  if (!accepted.ok) return accepted
  const operation = accepted.value
  return operation.kind === 'deregister_developer'
    ? deregister(context, { id, operation, publicKey })
    : write(context, { id, operation, publicKey }, { live, content: content.value })
}

/** Rejects a second registration, except when it replaces one in Zynd's form (M7). */
const registrationProblem = (
  operation: Operation,
  id: DeveloperId,
  live: DeveloperRecord | undefined,
): Failure | undefined =>
  live === undefined || replaces(operation, live)
    ? undefined
    : fail('already_registered', `${id} is already registered; send an update instead`)

const updateProblem = (
  operation: Operation,
  id: DeveloperId,
  live: DeveloperRecord | undefined,
): Failure | undefined =>
  live === undefined
    ? fail('developer_not_found', `${id} is not registered; register the developer first`)
    : formProblem(operation, live)

const write = (
  context: StepContext,
  { id, operation, publicKey }: DeveloperOperation,
  known: { readonly live: DeveloperRecord | undefined; readonly content: OperationContent },
): OperationResult => {
  const { content } = known
  // A registration replaces the record completely.
  const before = operation.kind === 'register_developer' ? undefined : known.live
  const invalid = developerProblem(operation, content.body)
  if (invalid !== undefined) return invalid
  const next =
    before === undefined
      ? makeDeveloperRecord({ id, publicKey, operations: [operation] })
      : developerRecordWith(before, [operation])
  if (!next.ok) return next
  const fields = developerFieldsSet(operation, content.body)
  const handle = fields.includes('handle') ? next.value.handle?.text : undefined
  if (before !== undefined && fields.length === 0 && hasOnly(DEVELOPER_UPDATE_MEMBERS, content.body))
    return ok({ id, timeMs: before.updatedAtMs })
  // A repeated claim has no effect.
  if (before !== undefined && operation.kind === 'claim_handle' && before.handle?.text === handle)
    return ok({ id, timeMs: before.updatedAtMs })
  const rejected = claimProblem(context, { id, operation, before, handle, content })
  if (rejected !== undefined) return rejected
  const problem = writeProblem(context.state, next.value)
  if (problem !== undefined) return problem
  context.join(next.value, 'owner', { own: true })
  return ok({ id, timeMs: next.value.updatedAtMs })
}

/**
 * Rejects handles held by another developer, a second handle, and the release of a handle that is not claimed (N1).
 */
const claimProblem = (
  context: StepContext,
  of: {
    readonly id: DeveloperId
    readonly operation: Operation
    readonly before: DeveloperRecord | undefined
    /** Handle claimed by this operation. */
    readonly handle: string | undefined
    readonly content: OperationContent
  },
): Failure | undefined => {
  const { claims } = context.state
  const { id, operation, before, handle, content } = of
  if (operation.kind === 'release_handle' && before?.handle?.text !== content.body.handle) {
    return fail('not_found', `${id} does not claim the handle ${JSON.stringify(content.body.handle ?? '')}`)
  }
  if (handle === undefined) return undefined
  const holder = claims.holder(handleKey(handle))
  if (holder !== undefined && holder !== id) {
    return fail('conflict_duplicate_name', `the handle ${handle} is held by ${holder}`, { holder })
  }
  const own = before?.handle?.text
  if (own === undefined || own === handle || claims.holder(handleKey(own)) !== id) return undefined
  return fail(
    'conflict_duplicate_name',
    `${id} already holds the handle ${own}; release it before claiming another one`,
    {
      holder: id,
      handle: own,
    },
  )
}

/** Replaces a developer by a tombstone (T1). Its entities remain registered, because they have their own keys. */
const deregister = (context: StepContext, { id, operation, publicKey }: DeveloperOperation): OperationResult => {
  const tombstone = makeTombstone({ id, publicKey, operation, registration: undefined })
  if (!tombstone.ok) return tombstone
  context.join(tombstone.value, 'owner', { own: true })
  return ok({ id, timeMs: tombstone.value.deregisteredAtMs })
}
