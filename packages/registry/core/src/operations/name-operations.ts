/** Binds and releases names of entities. The developer whose proof is in the record signs these operations (N3). */
import {
  type BindingFields,
  cutText,
  developerIdOf,
  developerIn,
  type EntityId,
  type EntityRecord,
  type Failure,
  fail,
  type Json,
  LIMITS,
  type Operation,
  ok,
  parseBinding,
  recordWith,
} from '@rollcall/protocol'
import { writeProblem } from '../admission/capacity.ts'
import type { StepContext } from '../engine/step-context.ts'
import { fullNameKey, handleKey } from '../names/claims.ts'
import { authorizeOperation, type OperationResult } from './operations.ts'

export const nameOperation = (
  context: StepContext,
  event: { readonly id: EntityId; readonly operation: Operation; readonly developerKey: Uint8Array },
): OperationResult => {
  const owned = authorizeOperation(context, event)
  if (!owned.ok) return owned
  const { record, operation, content } = owned.value
  const { id } = record
  if (operation.kind === 'release_name') {
    if (record.bindings.every(({ name }) => name !== content.body.entity_name)) {
      return fail('not_found', `${id} does not have the name ${JSON.stringify(content.body.entity_name ?? '')}`)
    }
  } else {
    const fields = parseBinding(operation, content.body, id)
    if (!fields.ok) return fields
    const rejected = bindingProblem(context, { record, fields: fields.value, developerKey: event.developerKey })
    if (rejected !== undefined) return rejected
    if (isBound(record, fields.value)) return ok({ id, timeMs: record.updatedAtMs })
  }
  const next = recordWith(record, [operation])
  if (!next.ok) return next
  const lost = lostNameProblem(record, next.value, content.body.entity_name)
  if (lost !== undefined) return lost
  const problem = writeProblem(context.state, next.value)
  if (problem !== undefined) return problem
  context.join(next.value, 'owner', { own: true })
  return ok({ id, timeMs: next.value.updatedAtMs })
}

const bindingProblem = (
  context: StepContext,
  of: { readonly record: EntityRecord; readonly fields: BindingFields; readonly developerKey: Uint8Array },
): Failure | undefined => {
  const { record, fields } = of
  const { claims } = context.state
  const developer = developerIdOf(of.developerKey)
  if (fields.handle !== '') {
    const holder = claims.holder(handleKey(fields.handle))
    if (holder === undefined)
      return fail('developer_not_found', `no developer holds the handle ${cutText(fields.handle, 80)}`)
    if (holder !== developer) return fail('forbidden', `the handle ${fields.handle} is held by another developer`)
  }
  const claimed = developerIn(context.state.entities.get(developer)?.entry)?.handle?.text
  if (claimed === undefined || claims.holder(handleKey(claimed)) !== developer) {
    return fail('not_found', `this node knows no handle of ${developer}: claim one, then bind ${fields.name}`)
  }
  const holder = claims.holder(fullNameKey(developer, fields.name))
  return holder === undefined || holder === record.id
    ? undefined
    : fail('conflict_duplicate_name', `the name ${fields.name} is held by ${holder}`, { holder })
}

/** Rejects an operation that would push another name out of the record. */
const lostNameProblem = (before: EntityRecord, after: EntityRecord, asked: Json | undefined): Failure | undefined => {
  const kept = new Set<Json | undefined>([asked, ...after.bindings.map(({ name }) => name)])
  const lost = before.bindings.find(({ name }) => !kept.has(name))
  if (lost === undefined) return undefined
  const why = `${before.id} would lose the name ${lost.name}: an entity has at most ${LIMITS.namesMax}, released ones included`
  return fail('validation_failed', `${why}. Release ${lost.name} first, and bind it again to keep it`, {
    field: 'entity_name',
  })
}

/** Returns true if the latest binding of the name has the same content. A repetition changes nothing and is not gossiped. */
const isBound = ({ bindings }: EntityRecord, fields: BindingFields): boolean => {
  const latest = bindings.find(({ name }) => name === fields.name)?.versions.at(-1)
  return latest?.version === fields.version && latest.capabilityTags.join('\n') === fields.capabilityTags.join('\n')
}
