/** Reads a service from the labels of a container. */
import { BlockList } from 'node:net'
import { networkInterfaces } from 'node:os'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import type { Environment } from '../../input.ts'
import type { Target } from '../../target.ts'
import { parseService, ServiceError, type Spelling } from '../service.ts'

const PREFIX = 'rollcall.'
const COMPOSE = 'com.docker.compose.'
/** Images bring labels of their own. They must not make the watcher send its other variables to them. */
const VARIABLE_PREFIX = 'CHECK_'
/** Stands for the address that a stopped container no longer has. */
const NO_ADDRESS = 'http://stopped.invalid'
const IN_LABELS: Spelling = {
  prefix: PREFIX,
  optionNames: {
    name: `${PREFIX}name`,
    path: `${PREFIX}path`,
    check: `${PREFIX}check`,
    headers: `${PREFIX}headers.NAME`,
    privateTools: `${PREFIX}private_tools=true`,
  },
}

const objectIn = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {})

const below = (labels: JsonObject, prefix: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(labels).flatMap(([key, value]) =>
      key.startsWith(prefix) ? [[key.slice(prefix.length), String(value).trim()]] : [],
    ),
  )

/** Returns a name that the replacement of the container also has. */
export const stableName = (container: JsonObject): string => {
  const labels = objectIn(container.Labels)
  const { project, service, 'container-number': number } = below(labels, COMPOSE)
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
  const own = below(all, PREFIX)
  const compose = below(all, COMPOSE)
  const { enable = 'true', port, path = '', network, ...rest } = own
  if (Object.keys(own).length === 0 || /^(?:false|no|off|0)$/i.test(enable) || compose.oneoff === 'True')
    return undefined
  const id = stableName(container)
  const isRunning = container.State === 'running'
  const origin = (): string => `http://${hostOf(container, network)}:${port ?? portOf(container)}`
  const url = rest.url ?? (isRunning ? origin() + path.replace(/^(?=[^/])/, '/') : NO_ADDRESS)
  const written = {
    name: compose.service ?? all['com.docker.swarm.service.name'] ?? id,
    id,
    ...Object.fromEntries(Object.entries(rest).filter(([key]) => !/^(?:labels|headers)\./.test(key))),
    url,
    labels: below(own, 'labels.'),
    headers: below(own, 'headers.'),
  }
  const variables = Object.entries(environment).filter(([name]) => name.startsWith(VARIABLE_PREFIX))
  const isLocalName = rest.name === undefined && compose.service !== undefined && compose.project !== undefined
  const service = {
    ...parseService(written, Object.fromEntries(variables), { spelling: IN_LABELS }),
    ...(isLocalName && {
      scope: { name: String(compose.project), createdAtMs: 1_000 * Number(container.Created ?? 0) },
    }),
  }
  if (isRunning) {
    const health = /\((?:health: )?(unhealthy|starting)\)/.exec(String(container.Status))?.[1]
    return health === undefined ? service : { ...service, down: `the container is ${health}` }
  }
  const { entity_url: _, ...fields } = service.fields
  return { ...service, ...(url === NO_ADDRESS ? { fields } : {}), down: `the container is ${container.State}` }
}

const portOf = ({ Ports: ports }: JsonObject): Json | undefined => {
  const exposed = (Array.isArray(ports) ? ports : []).map(objectIn).filter(({ Type: type }) => type === 'tcp')
  const numbers = [...new Set(exposed.map(({ PrivatePort: number }) => number))]
  if (numbers.length === 1) return numbers[0]
  throw new ServiceError('port', `it exposes ${numbers.length} ports; add the label ${PREFIX}port`)
}

/** Prefers a network that the watcher is in. */
const hostOf = (container: JsonObject, wanted: string | undefined): string => {
  const networks = objectIn(objectIn(container.NetworkSettings).Networks)
  if (networks.host !== undefined) return '127.0.0.1'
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
