/** Look-ups that return only allowed addresses. A connection goes to such an address, which prevents DNS rebinding. */
import { promises as dns, type LookupAddress } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import { withCode } from './error.ts'

export type Resolve = (hostname: string) => Promise<readonly LookupAddress[]>

export interface AddressRule {
  /** Returns true for the IP addresses that the request may reach. Default: all. */
  readonly isAllowed?: ((address: string) => boolean) | undefined
  /** Default: the resolver of the operating system. */
  readonly resolve?: Resolve | undefined
}

type Addresses = readonly [LookupAddress, ...LookupAddress[]]

export const systemResolve: Resolve = (hostname) => dns.lookup(hostname, { all: true })

/** Rejects with the code `PRIVATE_ADDRESS` if the host has none. */
export const allowedAddresses = async (
  host: string,
  { isAllowed, resolve = systemResolve }: AddressRule,
): Promise<Addresses> => {
  const found = isIP(host) === 0 ? await resolve(host) : [{ address: host, family: isIP(host) }]
  const [first, ...others] = found.filter(({ address }) => isAllowed?.(address) ?? true)
  if (first === undefined) throw withCode('PRIVATE_ADDRESS', `${host} is not a public address`)
  return [first, ...others]
}

/** For `net.connect`, which does not call it for an IP address. */
export const lookupOf =
  (rule: AddressRule): LookupFunction =>
  (hostname, options, callback) => {
    allowedAddresses(hostname, rule).then(
      (all) => (options.all === true ? callback(null, [...all]) : callback(null, all[0].address, all[0].family)),
      (error: Error) => callback(error, '', 0),
    )
  }
