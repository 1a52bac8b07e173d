/** Follows the Services of a cluster that have annotations of ours. */
import { pause, systemClock } from '@rollcall/client'
import type { Environment } from '../../input.ts'
import { messageOf } from '../../loop/shared.ts'
import { keyInPlace, type Source, type SourceListener, type Target } from '../../target.ts'
import type { KubernetesApi } from './api.ts'
import { Mirror } from './mirror.ts'
import { readyServiceOf, type Service, serviceOf } from './objects.ts'

/** A deployment changes many objects in a row. */
const GATHER_MS = 200

type Valid = Extract<Service, { readonly target: Target }>

/** While the API server does not answer, the last targets stay. */
export const kubernetesSource = (api: KubernetesApi, environment: Environment): Source => ({
  name: `kubernetes at ${api.name}`,
  follow: async (to, signal) => {
    const services = new Mirror(api, 'services', (object) => serviceOf(object, environment))
    const slices = new Mirror(api, 'endpointslices', readyServiceOf)
    let changed = new AbortController()
    const listener = {
      onChange: () => changed.abort(),
      onError: (error: unknown) => to.warn(`cannot watch ${api.name}: ${messageOf(error)}; all entries stay`),
    }
    const tell = async (): Promise<void> => {
      let valid: ReadonlyMap<string, Valid> = new Map()
      while (!signal.aborted) {
        changed = new AbortController()
        if (services.items !== undefined && slices.items !== undefined) {
          valid = lastValid(services.items, valid, to)
          const unreadable = [...services.items.keys()].filter((id) => !valid.has(id))
          to.want(targetsOf(valid, new Set(slices.items.values()), to), unreadable)
        }
        await new Promise((resolve) => changed.signal.addEventListener('abort', resolve))
        await pause(systemClock, GATHER_MS, signal)
      }
    }
    signal.addEventListener('abort', listener.onChange)
    await Promise.all([services.follow(listener, signal), slices.follow(listener, signal), tell()])
  },
})

/** A mistake in an annotation leaves the entry as it was. */
const lastValid = (
  services: ReadonlyMap<string, Service>,
  before: ReadonlyMap<string, Valid>,
  to: SourceListener,
): ReadonlyMap<string, Valid> => {
  const valid = new Map<string, Valid>()
  for (const [id, service] of services) {
    if ('problem' in service) to.warn(`Service ${id}: ${service.problem}`)
    const kept = 'problem' in service ? before.get(id) : service
    if (kept !== undefined) valid.set(id, kept)
  }
  return valid
}

const targetsOf = (services: ReadonlyMap<string, Valid>, ready: ReadonlySet<string>, to: SourceListener): Target[] => {
  const targets = new Map<string, Target>()
  for (const [id, { target, hasEndpoints }] of services) {
    const isReady = ready.has(id) || !hasEndpoints
    if (targets.has(keyInPlace(target))) to.warn(`Service ${id}: another one has its name and id`)
    else targets.set(keyInPlace(target), isReady ? target : { ...target, down: 'the Service has no ready endpoint' })
  }
  return [...targets.values()]
}
