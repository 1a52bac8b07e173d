/** Registers the entity before the first heartbeat, if needed. Retries until a registry responds. */
import {
  backoffMs,
  differingFields,
  type Ensured,
  type EntityFields,
  pause,
  type RegisterOptions,
  type RollcallClient,
  RollcallError,
  systemClock,
} from '@rollcall/client'
import type { EntityId } from '@rollcall/protocol'
import { UsageError } from '../program/failure.ts'

export interface Registration {
  readonly client: RollcallClient
  readonly id: EntityId
  /** Fields to register or to update on an existing record. Empty: the record stays unchanged. */
  readonly fields: EntityFields
  readonly options: RegisterOptions
  readonly signal: AbortSignal
  readonly onRetry: (error: RollcallError, retryInMs: number) => void
}

/**
 * Resolves once the record has the given fields, or with undefined if the signal aborts first. Retryable errors are
 * retried without limit. @throws RollcallError if the registry rejects the request, UsageError if the entity is
 * unregistered and no name is given.
 */
export const ensureRegistered = async (registration: Registration): Promise<Ensured | undefined> => {
  for (let failures = 0; !registration.signal.aborted; failures++) {
    try {
      return await registerOnce(registration)
    } catch (error) {
      if (registration.signal.aborted) return undefined
      if (!(error instanceof RollcallError) || !error.retryable) throw error
      const retryInMs = Math.max(backoffMs(failures, Math.random()), error.retryAfterMs ?? 0)
      registration.onRetry(error, retryInMs)
      await pause(systemClock, retryInMs, registration.signal)
    }
  }
  return undefined
}

const registerOnce = async ({ client, id, fields, options, signal }: Registration): Promise<Ensured> => {
  if (fields.name !== undefined) return (await client.ensure(fields, { ...options, signal })).outcome
  // Without a name the entity can only be updated.
  try {
    const changed = differingFields(await client.get(id, { consistency: 'local', signal }), fields)
    if (Object.keys(changed).length === 0) return 'unchanged'
    await client.update(id, changed, { signal })
    return 'updated'
  } catch (error) {
    if (!(error instanceof RollcallError) || !UNREGISTERED.has(error.code)) throw error
    throw new UsageError(`${id} is not registered; pass --name and --url to register it.`)
  }
}

const UNREGISTERED: ReadonlySet<string> = new Set(['entity_not_found', 'entity_deregistered'])
