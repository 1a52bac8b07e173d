/** Chooses between the proxy and the direct way, by HTTP_PROXY, HTTPS_PROXY and NO_PROXY. */
import { systemClock } from '@rollcall/client'
import { systemResolve, viaOf } from '@rollcall/outbound'
import { chooseProxy, type ProxyChoice, type ProxyVariables } from '@rollcall/protocol'
import type { Pod } from '../types.ts'
import { PrivateHosts } from './private-hosts.ts'

export interface Route {
  readonly proxy?: ProxyChoice
  /** Words about the proxy, to be appended to the cause of a failure. */
  readonly via: string
  /** Is dialed in place of the address in the URL. */
  readonly pod?: Pod | undefined
}

export const DIRECT: Route = { via: '' }

const privateHosts = new PrivateHosts(systemResolve, systemClock)

/** Looks a name up only if the variables name a proxy for it. */
export const routeTo = async (url: URL, variables: ProxyVariables = process.env): Promise<Route> => {
  try {
    const proxy = chooseProxy(url.href, variables)
    return proxy === undefined || (await privateHosts.has(url.hostname)) ? DIRECT : { proxy, via: viaOf(proxy) }
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    // The variable may be meant for other programs, as one for SOCKS is, and the direct way may work.
    return (await privateHosts.has(url.hostname)) ? DIRECT : { via: ` (without a proxy: ${error.message})` }
  }
}
