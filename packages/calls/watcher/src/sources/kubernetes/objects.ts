/** Reads Services. */
import type { JsonObject } from '@rollcall/protocol'
import type { Environment } from '../../input.ts'
import type { Target } from '../../target.ts'
import { objectIn, objectsIn, ownKeys, type Place, PREFIX, targetOfKeys } from '../keys.ts'
import { ServiceError } from '../service.ts'

export interface ValidService {
  readonly target: Target
  readonly hasEndpoints: boolean
  /** Present if the watcher dials the Service itself, and not an address that an annotation names. */
  readonly dialed?: { readonly portName: string; readonly address: string } | undefined
  /** Present if its address leads straight to the pods, whose port only the slices know. */
  readonly headless?: {
    /** Slices name their ports as the Service does. Empty for a single, unnamed port. */
    readonly portName: string
    /** The port in the address of `target`. */
    readonly port: number
    targetAt(podPort: number): Target
  }
}

export type Service =
  | ValidService
  /** Its annotations are invalid. */
  | { readonly problem: string }

/** Returns undefined for a Service that is not to be listed. */
export const serviceOf = (object: JsonObject, environment: Environment): Service | undefined => {
  try {
    return validServiceOf(object, environment)
  } catch (error) {
    if (error instanceof ServiceError) return { problem: error.message }
    throw error
  }
}

const validServiceOf = (object: JsonObject, environment: Environment): ValidService | undefined => {
  const { name, namespace, annotations, creationTimestamp } = objectIn(object.metadata)
  const keys = ownKeys(objectIn(annotations))
  if (keys === undefined) return undefined
  const { network, ...own } = keys
  const spec = objectIn(object.spec)
  const placeAt = (podPort?: number): Place => ({
    name: String(name),
    id: `${namespace}/${name}`,
    scope: { name: String(namespace), createdAtMs: Date.parse(String(creationTimestamp)) || 0 },
    origin: (port) => originOf(spec, `${name}.${namespace}.svc`, port, podPort),
  })
  const idle = network ? [`${PREFIX}network has no effect in Kubernetes`] : []
  const targetAt = (podPort?: number): Target => {
    const target = targetOfKeys(own, placeAt(podPort), environment)
    return { ...target, warnings: [...target.warnings, ...idle] }
  }
  const target = targetAt()
  const dialed =
    target.callable === undefined || (own.url ?? own.connect) !== undefined ? undefined : portOf(spec, own.port)
  const service = {
    target,
    hasEndpoints: spec.type !== 'ExternalName',
    dialed: dialed && { portName: String(dialed.name ?? ''), address: String(spec.clusterIP) },
  }
  const port = spec.clusterIP === 'None' && own.url === undefined ? portOf(spec, own.port) : undefined
  if (port === undefined || !objectsIn(spec.ports).includes(port)) return service
  return { ...service, headless: { portName: String(port.name ?? ''), port: likelyPodPort(port), targetAt } }
}

/** Stands in until a slice tells. */
const likelyPodPort = ({ port, targetPort }: JsonObject): number =>
  typeof targetPort === 'number' ? targetPort : Number(port)

const originOf = (
  spec: JsonObject,
  dnsName: string,
  wanted: string | undefined,
  podPort: number | undefined,
): string => {
  const { clusterIP: address = '', externalName } = spec
  const isHeadless = address === 'None'
  const host = externalName && spec.type === 'ExternalName' ? externalName : isHeadless || !address ? dnsName : address
  const chosen = portOf(spec, wanted)
  const { port, name, appProtocol } = chosen
  const isSecure = port === 443 || [name, appProtocol].some((word) => /^https(?:$|-)/i.test(String(word)))
  // The name of a headless Service leads to the pods, with nothing between that would map the port.
  const number = isHeadless ? (podPort ?? likelyPodPort(chosen)) : port
  return `${isSecure ? 'https' : 'http'}://${String(host).includes(':') ? `[${host}]` : host}:${number}`
}

const portOf = (spec: JsonObject, wanted: string | undefined): JsonObject => {
  const ports = objectsIn(spec.ports).filter(({ protocol = 'TCP' }) => protocol === 'TCP')
  const by = (member: string): JsonObject | undefined => ports.find((port) => String(port[member]) === wanted)
  const found = wanted ? (by('port') ?? by('name') ?? by('targetPort')) : ports.length === 1 ? ports[0] : undefined
  if (found !== undefined) return found
  if (!wanted) throw new ServiceError('port', `it has ${ports.length} TCP ports; add the annotation ${PREFIX}port`)
  // A headless or external Service need not declare its ports.
  if (/^\d+$/.test(wanted) && (spec.clusterIP === 'None' || spec.type === 'ExternalName'))
    return { port: Number(wanted) }
  const choices = ports.map(({ name, port }) => name ?? port)
  throw new ServiceError('port', `${PREFIX}port is none of its TCP ports; expected one of ${choices.join(', ')}`)
}
