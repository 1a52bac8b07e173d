/** Submits operations to nodes, as HTTP requests do. */
import type { DeveloperView, EntityView } from '@rollcall/core'
import { type EntityId, type Entry, isDeveloperId, type Operation, ok, type Result } from '@rollcall/protocol'
import { entryOn } from '../world/entries.ts'
import { LOST, type Lost, type SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'

/** `unknown`: the node crashed or timed out, so the operation may or may not have been applied. */
export type SubmitOutcome = 'ok' | 'unknown' | 'rejected'

const CONTEXT = { requestId: 'operation', address: '10.0.0.1' }

/** Submits an operation without recording it in the ledger. */
export const submit = (node: SimNode, id: EntityId, operation: Operation): Promise<Result<Entry> | Lost> =>
  node.call(async (registry) => {
    switch (operation.kind) {
      case 'register':
        return writtenRecord(await registry.entities.register(operation, CONTEXT))
      case 'update':
        return writtenRecord(await registry.entities.update(id, operation, CONTEXT))
      case 'bind_name':
      case 'release_name':
        return writtenRecord(await registry.names.apply(id, operation, CONTEXT))
      case 'deregister':
        return entryAfter(node, id, await registry.entities.deregister(id, operation, CONTEXT))
      case 'deregister_developer':
        return entryAfter(node, id, await registry.developers.deregister(developerId(id), operation, CONTEXT))
      default:
        return writtenDeveloper(await registry.developers.apply(developerId(id), operation, CONTEXT))
    }
  })

/** Submits an operation of an owner and records it in the ledger. */
export const submitAndRecord = async (
  world: World,
  of: { readonly node: SimNode; readonly id: EntityId; readonly operation: Operation; readonly name: string },
): Promise<SubmitOutcome> => {
  const { node, id, operation, name } = of
  const { tally, trace, ledger } = world
  ledger.submitted(id, operation)
  const submittedMs = world.nowMs()
  const result = await submit(node, id, operation)
  const outcome = outcomeOf(result)
  tally.action(`${operation.kind}_${outcome}`)
  if (trace.isOn) {
    const response = result === LOST ? 'no answer' : result.ok ? 'ok' : `${result.code} (${result.message})`
    trace.line('op', node.name, `${name} ${operation.kind} ${operation.form} by ${operation.by}: ${response}`)
  }
  if (result !== LOST && result.ok) {
    ledger.acknowledged({ entry: result.value, kind: operation.kind, by: operation.by, id, node, submittedMs })
  }
  return outcome
}

const developerId = (id: EntityId) => {
  if (!isDeveloperId(id)) throw new Error(`${id} is not a developer id`)
  return id
}

const writtenRecord = (result: Result<EntityView>): Result<Entry> => (result.ok ? ok(result.value.record) : result)

/** Returns the tombstone. A deregistration is the last operation of a step, so the entry has not changed since. */
const entryAfter = (node: SimNode, id: EntityId, result: Result<unknown>): Result<Entry> => {
  if (!result.ok) return result
  const entry = entryOn(node, id)
  if (entry === undefined) throw new Error(`no entry for deregistered ${id}`)
  return ok(entry)
}

const writtenDeveloper = (result: Result<DeveloperView>): Result<Entry> => {
  if (!result.ok) return result
  const { id, record } = result.value
  if (record === undefined) throw new Error(`no record for developer ${id}`)
  return ok(record)
}

const outcomeOf = (result: Result<unknown> | Lost): SubmitOutcome => {
  if (result === LOST) return 'unknown'
  if (result.ok) return 'ok'
  return result.code === 'timeout' ? 'unknown' : 'rejected'
}
