/** Decides who may read (P1). */
import { BlockList, isIPv6 } from 'node:net'
import { ANONYMOUS, allows, type Principal } from '@rollcall/core'
import { type Failure, fail, parseIp, type Scope, type View } from '@rollcall/protocol'
import type { HttpSettings } from '../context.ts'

export class ReadAccess {
  readonly isPrivate: boolean
  readonly #networks = new BlockList()
  readonly #views: readonly View[]

  constructor(access: HttpSettings['access']) {
    this.isPrivate = access.read === 'token'
    this.#views = access.openViews
    for (const network of access.openNetworks) {
      const [address = '', bits] = network.split('/')
      this.#networks.addSubnet(address, Number(bits), familyOf(address))
    }
  }

  /** Returns true if the principal may read from any address. */
  admits(principal: Principal): boolean {
    return !this.isPrivate || allows(principal, 'search')
  }

  /** Returns the failure for a caller that may not read a view. `address` is empty if only that of a forwarder is known. */
  denial(principal: Principal, address: string, view: View): Failure | undefined {
    if (this.admits(principal)) return undefined
    const ip = parseIp(address)?.address
    const isListed = ip !== undefined && this.#networks.check(ip, familyOf(ip))
    if (isListed && this.#views.includes(view)) return undefined
    const hint = isListed ? `; access.open_views does not open ${view} to your network` : ''
    return scopeDenial(principal, 'search', `this registry is private${hint}`)
  }
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4')

/** Returns the failure for a principal that lacks a scope. `why` tells a caller without a token why it needs one. */
export const scopeDenial = (principal: Principal, scope: Scope, why: string): Failure => {
  if (principal.rejection !== undefined) return principal.rejection
  if (principal === ANONYMOUS)
    return fail('unauthenticated', `missing token: expected Authorization: Bearer with the scope ${scope}; ${why}`, {
      scope,
    })
  const held = principal.scopes.join(', ') || 'none'
  return fail('forbidden', `the token lacks the scope ${scope}; it has: ${held}`, { scope })
}
