/** Follows the Services of a cluster that have annotations of ours. */
import { pause, systemClock } from '@rollcall/client'
import { messageOf } from '../../event.ts'
import type { Environment } from '../../input.ts'
import { keyInPlace, type Source, type SourceListener, type Target } from '../../target.ts'
import type { KubernetesApi } from './api.ts'
import { Mirror } from './mirror.ts'
import { type Service, serviceOf, type ValidService } from './objects.ts'
import { podPortsOf, podsOf, type Slice, sliceOf } from './slices.ts'

/** A deployment changes many objects in a row. */
const GATHER_MS = 200

interface Listed {
  readonly target: Target
  /** Of a headless Service. */
  readonly podPort?: number | undefined
}

/** While the API server does not answer, the last targets stay. */
export const kubernetesSource = (api: KubernetesApi, environment: Environment): Source => ({
  name: `kubernetes at ${api.name}`,
  follow: async (to, signal) => {
    const services = new Mirror(api, 'services', (object) => serviceOf(object, environment))
    const slices = new Mirror(api, 'endpointslices', sliceOf)
    let changed = new AbortController()
    const listener = {
      onChange: () => changed.abort(),
      onError: (error: unknown) => to.warn(`cannot watch ${api.name}: ${messageOf(error)}; all entries stay`),
    }
    // Pods of other Services come and go all the time.
    const onSlice = (versions?: readonly Slice[]): void => {
      if (versions?.some(({ service }) => services.items?.has(service)) !== false) changed.abort()
    }
    const tell = async (): Promise<void> => {
      let valid: ReadonlyMap<string, ValidService> = new Map()
      let listed: ReadonlyMap<string, Listed> = new Map()
      while (!signal.aborted) {
        changed = new AbortController()
        if (services.items !== undefined && slices.items !== undefined) {
          valid = lastValid(services.items, valid, to)
          const unreadable = [...services.items.keys()].filter((id) => !valid.has(id))
          listed = listedOf(valid, byService(slices.items.values()), listed)
          to.want(targetsOf(listed, to), unreadable)
        }
        await new Promise((resolve) => changed.signal.addEventListener('abort', resolve))
        await pause(systemClock, GATHER_MS, signal)
      }
    }
    signal.addEventListener('abort', listener.onChange)
    await Promise.all([
      services.follow(listener, signal),
      slices.follow({ ...listener, onChange: onSlice }, signal),
      tell(),
    ])
  },
})

/** A mistake in an annotation leaves the entry as it was. */
const lastValid = (
  services: ReadonlyMap<string, Service>,
  before: ReadonlyMap<string, ValidService>,
  to: SourceListener,
): ReadonlyMap<string, ValidService> => {
  const valid = new Map<string, ValidService>()
  for (const [id, service] of services) {
    if ('problem' in service) to.warn(`Service ${id}: ${service.problem}`)
    const kept = 'problem' in service ? before.get(id) : service
    if (kept !== undefined) valid.set(id, kept)
  }
  return valid
}

const byService = (slices: Iterable<Slice>): ReadonlyMap<string, readonly Slice[]> => {
  const all = new Map<string, readonly Slice[]>()
  for (const slice of slices) all.set(slice.service, [...(all.get(slice.service) ?? []), slice])
  return all
}

/** A Service without pods keeps the port that they had, so that its address does not change with each restart. */
const withPodPort = (service: ValidService, slices: readonly Slice[], lastPort: number | undefined): Listed => {
  const { target, headless } = service
  if (headless === undefined) return { target }
  const ports = podPortsOf(slices, headless.portName)
  const podPort = ports[0] ?? lastPort
  const moved = podPort === undefined || podPort === headless.port ? target : headless.targetAt(podPort)
  const differing = `its pods listen on the ports ${ports.join(', ')}, and only the first is registered`
  return { podPort, target: ports.length > 1 ? { ...moved, warnings: [...moved.warnings, differing] } : moved }
}

const listedOf = (
  services: ReadonlyMap<string, ValidService>,
  slices: ReadonlyMap<string, readonly Slice[]>,
  before: ReadonlyMap<string, Listed>,
): ReadonlyMap<string, Listed> =>
  new Map(
    [...services].map(([id, service]) => {
      const own = slices.get(id) ?? []
      const { target: listed, podPort } = withPodPort(service, own, before.get(id)?.podPort)
      const { dialed } = service
      const target = dialed ? { ...listed, pods: podsOf(own, dialed.portName, dialed.address) } : listed
      const isReady = own.some(({ ready }) => ready > 0) || !service.hasEndpoints
      return [id, { podPort, target: isReady ? target : { ...target, down: 'the Service has no ready endpoint' } }]
    }),
  )

const targetsOf = (listed: ReadonlyMap<string, Listed>, to: SourceListener): Target[] => {
  const targets = new Map<string, Target>()
  for (const [id, { target }] of listed) {
    if (targets.has(keyInPlace(target))) to.warn(`Service ${id}: another one has its name and id`)
    else targets.set(keyInPlace(target), target)
  }
  return [...targets.values()]
}
