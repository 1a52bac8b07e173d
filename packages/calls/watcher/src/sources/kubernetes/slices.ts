/** Reads EndpointSlices. */
import { isIP } from 'node:net'
import { type JsonObject, textsIn } from '@rollcall/protocol'
import type { Pod } from '@rollcall/upstream'
import { objectIn, objectsIn } from '../keys.ts'

export interface Slice {
  /** `NAMESPACE/NAME` of its Service. */
  readonly service: string
  /** Number of ready endpoints. */
  readonly ready: number
  /** One address for each of them. */
  readonly addresses: readonly string[]
  /** The TCP ports on which all of its endpoints listen. Pods with other numbers are in another slice. */
  readonly ports: readonly { readonly name: string; readonly port: number }[]
}

/** Returns undefined for a slice without a Service or without endpoints. */
export const sliceOf = ({ metadata, endpoints, ports }: JsonObject): Slice | undefined => {
  const { namespace, labels } = objectIn(metadata)
  const service = objectIn(labels)['kubernetes.io/service-name']
  if (service === undefined || objectsIn(endpoints).length === 0) return undefined
  return {
    service: `${namespace}/${service}`,
    ready: objectsIn(endpoints).filter(isReady).length,
    addresses: objectsIn(endpoints)
      .filter(isReady)
      .flatMap(({ addresses }) => textsIn(addresses).slice(0, 1)),
    ports: objectsIn(ports).flatMap(({ name, port, protocol = 'TCP' }) =>
      protocol === 'TCP' && typeof port === 'number' ? [{ name: String(name ?? ''), port }] : [],
    ),
  }
}

/** A missing condition means well. `publishNotReadyAddresses` forces `ready`, and leaves the truth to the others. */
const isReady = ({ conditions }: JsonObject): boolean => {
  const { ready, serving, terminating } = objectIn(conditions)
  return ready !== false && serving !== false && terminating !== true
}

/**
 * Returns the numbers that the slices of one Service give a port, beginning with that of the most ready pods. Pods that are
 * not ready count only if none is.
 */
export const podPortsOf = (slices: readonly Slice[], portName: string): readonly number[] => {
  const hasReady = slices.some(({ ready }) => ready > 0)
  const pods = new Map<number, number>()
  for (const { ready, ports } of slices) {
    const port = ports.find(({ name }) => name === portName)?.port
    if (port !== undefined && (ready > 0 || !hasReady)) pods.set(port, (pods.get(port) ?? 0) + ready)
  }
  return [...pods].sort(([one, ofOne], [other, ofOther]) => ofOther - ofOne || one - other).map(([port]) => port)
}

/** Returns the ready pods behind a port of a Service. @param address its own. With two families, the watcher may reach only that one. */
export const podsOf = (slices: readonly Slice[], portName: string, address: string): readonly Pod[] =>
  slices.flatMap(({ addresses, ports }) => {
    const port = ports.find(({ name }) => name === portName)?.port
    const reachable = addresses.filter((one) => isIP(one) !== 0 && isIP(one) === (isIP(address) || isIP(one)))
    return port === undefined ? [] : reachable.map((hostname) => ({ hostname, port }))
  })
