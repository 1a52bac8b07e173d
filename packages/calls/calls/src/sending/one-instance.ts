/**
 * Sends the questions to a guard to one of its instances (Q9). A guard may count, as for a quota, and a second instance would count from
 * zero. So a question goes there only if the first is down. If the first is full, slow or failing, the call is refused instead.
 */
import { type EntityView, isFallback, isRouted, type Principal } from '@rollcall/core'
import { compareText, type EntityId, ok } from '@rollcall/protocol'
import { hashFor } from '../services/route-call.ts'
import type { Choice } from './choices.ts'
import type { Dispatch, Dispatcher } from './dispatch.ts'

export const toOneInstance = <T>(
  dispatcher: Dispatcher,
  asker: Principal,
  { service, signal, choices, send }: Dispatch<T>,
): Dispatch<T> => {
  const offline = new Set<EntityId>()
  // A tunnel that is missing at this node alone is no reason, because the other nodes still ask that instance.
  const isDown = (entity: EntityView): boolean =>
    offline.has(entity.id) ||
    !isRouted(entity) ||
    entity.record.profile.callable?.obstacle !== undefined ||
    (isFallback(entity) && entity.isFailing !== true && !dispatcher.isConnected(entity))
  const firstOf = (all: readonly Choice[]): readonly Choice[] => {
    const running = all.filter(({ entity }) => !isDown(entity))
    running.sort((one, other) => compareText(hashFor(asker, one.entity), hashFor(asker, other.entity)))
    // If all are down, the usual order finds one that can say why.
    return running.length > 0 ? running.slice(0, 1) : all
  }
  return {
    service,
    signal,
    choices: () => {
      const allowed = choices()
      return allowed.ok ? ok(firstOf(allowed.value)) : allowed
    },
    send: async (choice, ...rest) => {
      const result = await send(choice, ...rest)
      if (!result.ok && result.code === 'agent_offline' && result.retry === 'other_instance')
        offline.add(choice.entity.id)
      return result
    },
  }
}
