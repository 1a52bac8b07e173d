/** Reads a service from the labels of a container. */
import { BlockList } from 'node:net'
import { networkInterfaces } from 'node:os'
import { type Json, type JsonObject, START_SECONDS_MAX } from '@rollcall/protocol'
import type { Environment } from '../../input.ts'
import type { Target } from '../../target.ts'
import { keysBelow, objectIn, objectsIn, ownKeys, type Place, PREFIX, targetOfKeys } from '../keys.ts'
import { ServiceError } from '../service.ts'
import { healthOf } from './health.ts'

const COMPOSE = 'com.docker.compose.'
/** Stands for the address that a stopped container no longer has. */
const NO_ADDRESS = 'http://stopped.invalid'
/** Stands for the project of a container that has none. Its name is also unique only on its engine. */
const NO_PROJECT = 'container'
const ON_HOST = `it is on the host's network and is registered at 127.0.0.1, which only callers on that machine reach; add the label ${PREFIX}url`

/** Returns a name that the replacement of the container also has. */
export const stableName = (container: JsonObject): string => {
  const labels = objectIn(container.Labels)
  const { project, service, 'container-number': number } = keysBelow(labels, COMPOSE)
  if (project !== undefined && service !== undefined && number !== undefined) return `${project}-${service}-${number}`
  const task = labels['com.docker.swarm.task.name']
  if (typeof task === 'string') return task.replace(/\.[^.]*$/, '')
  // Links add names with a second slash.
  const names: readonly Json[] = Array.isArray(container.Names) ? container.Names : []
  return String(names.find((name) => String(name).lastIndexOf('/') === 0) ?? container.Id).replace(/^\//, '')
}

/** Returns undefined for a container that is not to be listed. @throws ServiceError */
export const serviceOfContainer = (container: JsonObject, environment: Environment): Target | undefined => {
  const all = objectIn(container.Labels)
  const own = ownKeys(all)
  const { project, service: name, oneoff } = keysBelow(all, COMPOSE)
  if (own === undefined || oneoff === 'True') return undefined
  const id = stableName(container)
  const isRunning = container.State === 'running'
  const createdAtMs = 1_000 * Number(container.Created ?? 0)
  const place: Place = {
    name: name ?? String(all['com.docker.swarm.service.name'] ?? id),
    id,
    scope: { name: (name && project) || NO_PROJECT, createdAtMs },
    origin: (port, network) =>
      isRunning ? `http://${hostOf(container, network)}:${port ?? portOf(container)}` : NO_ADDRESS,
  }
  const target = targetOfKeys(own, place, environment)
  const warnings = own.url === undefined ? addressWarnings(container, own.network) : []
  const service = { ...target, warnings: [...target.warnings, ...warnings] }
  if (isRunning) {
    const health = healthOf(container)
    if (health === 'unhealthy') return { ...service, down: 'the container is unhealthy' }
    // The engine ends the start period of its own check.
    const startPeriodMs = service.startPeriodMs ?? 1_000 * START_SECONDS_MAX
    return health === 'starting' ? { ...service, down: 'the container is starting', startPeriodMs } : service
  }
  const { entity_url: _, ...fields } = service.fields
  return { ...service, ...(own.url === undefined ? { fields } : {}), down: `the container is ${container.State}` }
}

const addressWarnings = (container: JsonObject, network: string | undefined): readonly string[] => {
  if (isOnHost(container))
    return [ON_HOST, ...(network ? [`${PREFIX}network has no effect on the host's network`] : [])]
  if (container.State !== 'running') return []
  const address = hostOf(container, network)
  if (address.startsWith('[') || isNear(address)) return []
  const names = Object.keys(objectIn(objectIn(container.NetworkSettings).Networks)).join(' or ')
  return [`it shares no network with the watcher, so checks may fail; attach the watcher to ${names}`]
}

const portOf = (container: JsonObject): Json | undefined => {
  const exposed = objectsIn(container.Ports).filter(({ Type: type }) => type === 'tcp')
  const numbers = [...new Set(exposed.map(({ PrivatePort: number }) => number))]
  if (numbers.length === 1) return numbers[0]
  if (isOnHost(container))
    throw new ServiceError('port', `it is on the host's network, so its port is unknown; add the label ${PREFIX}url`)
  throw new ServiceError('port', `it exposes ${numbers.length} ports; add the label ${PREFIX}port`)
}

const isOnHost = ({ NetworkSettings: settings, HostConfig: config }: JsonObject): boolean =>
  objectIn(objectIn(settings).Networks).host !== undefined || objectIn(config).NetworkMode === 'host'

/** Prefers a network that the watcher is in. */
const hostOf = (container: JsonObject, wanted: string | undefined): string => {
  const networks = objectIn(objectIn(container.NetworkSettings).Networks)
  if (isOnHost(container)) return '127.0.0.1'
  const project = objectIn(container.Labels)[`${COMPOSE}project`]
  const addresses = Object.keys(networks)
    .sort()
    .filter((name) => wanted === undefined || name === wanted || name === `${project}_${wanted}`)
    .map((name) => objectIn(networks[name]))
    .flatMap(({ IPAddress: v4, GlobalIPv6Address: v6 }) => (v4 ? [String(v4)] : v6 ? [`[${v6}]`] : []))
  const address = addresses.length > 1 ? (addresses.find(isNear) ?? addresses[0]) : addresses[0]
  if (address !== undefined) return address
  throw new ServiceError('network', `it has no address in ${wanted ?? 'any network'}; add the label ${PREFIX}url`)
}

const isNear = (address: string): boolean => {
  const subnets = new BlockList()
  for (const own of Object.values(networkInterfaces()).flat()) {
    if (own?.family === 'IPv4' && own.cidr !== null) subnets.addSubnet(own.address, Number(own.cidr.split('/')[1]))
  }
  return subnets.check(address)
}
