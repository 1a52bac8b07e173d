/** Decides who may read (P1). */

import { BlockList, isIPv6 } from 'node:net'
import {
  ANONYMOUS,
  allows,
  type Cluster,
  type EffectivePolicy,
  isPrivate,
  type Principal,
  scopeDenial,
} from '@rollcall/core'
import { type Failure, fail, parseIp, type View } from '@rollcall/protocol'
import { FORMATS } from '@rollcall/settings'

type ReadLimit = EffectivePolicy['readLimits'][number]

export class ReadAccess {
  readonly #cluster: Pick<Cluster, 'policy' | 'readiness'>

  constructor(cluster: Pick<Cluster, 'policy' | 'readiness'>) {
    this.#cluster = cluster
  }

  get isPrivate(): boolean {
    return isPrivate(this.#cluster.policy.current)
  }

  /** Returns true if the principal may read from any address. */
  admits(principal: Principal): boolean {
    return allows(principal, 'search') || (!this.isPrivate && this.#cluster.policy.certainty !== 'unsure')
  }

  /** Returns the failure for a caller that may not read a view. `address` is empty if only that of a forwarder is known. */
  denial(principal: Principal, address: string, view: View): Failure | undefined {
    if (this.admits(principal)) return undefined
    const { current, certainty } = this.#cluster.policy
    const ip = parseIp(address)?.address
    const isListed = current.readLimits.every((limit) => ip !== undefined && networksOf(limit).check(ip, familyOf(ip)))
    if (isListed && current.readLimits.every(({ openViews }) => openViews.includes(view)))
      return certainty === 'unsure' ? this.#notYet() : undefined
    // The policy that this node has not fetched yet may open what its defaults close.
    if (certainty === 'unsure' && current.applied.length === 0 && principal === ANONYMOUS) return this.#notYet()
    const hint = isListed ? `; access.open_views does not open ${view} to your network` : ''
    return scopeDenial(principal, 'search', `this registry is private${hint}`)
  }

  /** A stream would outlast the time in which a joining node has nothing to hide (P9). */
  streamDenial(principal: Principal): Failure | undefined {
    return principal.scopes.length > 0 || this.#cluster.policy.certainty === 'sure' ? undefined : this.#notYet()
  }

  #notYet(): Failure {
    const readiness = this.#cluster.readiness('reads')
    return fail('node_not_ready', readiness.ready ? 'this node has not yet synced with the cluster' : readiness.reason)
  }
}

const parsedNetworks = new WeakMap<ReadLimit, BlockList>()

const networksOf = (limit: ReadLimit): BlockList => {
  const known = parsedNetworks.get(limit)
  if (known !== undefined) return known
  const networks = new BlockList()
  for (const network of limit.openNetworks) {
    const parsed = FORMATS.network.read(network)
    const [address, bits] = 'value' in parsed ? parsed.value.split('/') : []
    if (address !== undefined) networks.addSubnet(address, Number(bits), familyOf(address))
  }
  parsedNetworks.set(limit, networks)
  return networks
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4')

/** It names the setting, because the sender has signed the request and may not expect that it needs more. */
export const registrationDenial = (principal: Principal): Failure => {
  const { code, message, details } = scopeDenial(principal, 'register', 'this node requires one for registrations')
  return fail(code, message, { ...details, setting: 'registration.policy' })
}
