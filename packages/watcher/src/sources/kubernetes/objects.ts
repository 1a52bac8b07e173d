/** Reads Services and EndpointSlices. */
import type { JsonObject } from '@rollcall/protocol'
import type { Environment } from '../../input.ts'
import type { Target } from '../../target.ts'
import { objectIn, objectsIn, ownKeys, type Place, PREFIX, targetOfKeys } from '../keys.ts'
import { ServiceError } from '../service.ts'

export type Service =
  | { readonly target: Target; readonly hasEndpoints: boolean }
  /** Its annotations are invalid. */
  | { readonly problem: string }

/** Returns undefined for a Service that is not to be listed. */
export const serviceOf = (object: JsonObject, environment: Environment): Service | undefined => {
  const { name, namespace, annotations, creationTimestamp } = objectIn(object.metadata)
  const keys = ownKeys(objectIn(annotations))
  if (keys === undefined) return undefined
  const { network, ...own } = keys
  const spec = objectIn(object.spec)
  const place: Place = {
    name: String(name),
    id: `${namespace}/${name}`,
    scope: { name: String(namespace), createdAtMs: Date.parse(String(creationTimestamp)) || 0 },
    origin: (port) => originOf(spec, `${name}.${namespace}.svc`, port),
  }
  try {
    const target = targetOfKeys(own, place, environment)
    const idle = network ? [`${PREFIX}network has no effect in Kubernetes`] : []
    return {
      target: { ...target, warnings: [...target.warnings, ...idle] },
      hasEndpoints: spec.type !== 'ExternalName',
    }
  } catch (error) {
    if (error instanceof ServiceError) return { problem: error.message }
    throw error
  }
}

/** Returns `NAMESPACE/NAME` of the Service of a slice, if the slice has a ready endpoint. */
export const readyServiceOf = ({ metadata, endpoints }: JsonObject): string | undefined => {
  const { namespace, labels } = objectIn(metadata)
  const name = objectIn(labels)['kubernetes.io/service-name']
  return name !== undefined && objectsIn(endpoints).some(isReady) ? `${namespace}/${name}` : undefined
}

/** A missing condition means well. `publishNotReadyAddresses` forces `ready`, and leaves the truth to the others. */
const isReady = ({ conditions }: JsonObject): boolean => {
  const { ready, serving, terminating } = objectIn(conditions)
  return ready !== false && serving !== false && terminating !== true
}

const originOf = (spec: JsonObject, dnsName: string, wanted: string | undefined): string => {
  const { clusterIP: address = '', externalName } = spec
  const isHeadless = address === 'None'
  const host = externalName && spec.type === 'ExternalName' ? externalName : isHeadless || !address ? dnsName : address
  const { port, targetPort, name, appProtocol } = portOf(spec, wanted)
  const isSecure = port === 443 || [name, appProtocol].some((word) => /^https(?:$|-)/i.test(String(word)))
  // The name of a headless Service leads to the pods, with nothing between that would map the port.
  const number = isHeadless && typeof targetPort === 'number' ? targetPort : port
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
