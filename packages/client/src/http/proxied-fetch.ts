/** Sends requests of Node's `fetch` and `WebSocket` through a proxy. Loads undici only when one is needed. */
import type { Dispatcher } from 'undici'
import { type ProxyChoice, proxyFor } from '../proxy.ts'
import { proxyError } from './exchange.ts'

/** Bundlers for browsers do not follow a name in a variable. */
const LIBRARY: string = 'undici'

const agents = new Map<string, Promise<Dispatcher>>()

/** Many proxies allow tunnels only to port 443, so plain HTTP uses none unless it must. */
const agentOf = (proxy: ProxyChoice, needsTunnel: boolean): Promise<Dispatcher> => {
  const options = { uri: proxy.origin, headers: proxy.headers(), proxyTunnel: needsTunnel }
  const key = JSON.stringify(options)
  const agent =
    agents.get(key) ??
    import(/* webpackIgnore: true */ /* @vite-ignore */ LIBRARY).then(({ ProxyAgent }) => new ProxyAgent(options))
  agents.set(key, agent)
  return agent
}

/** Like `fetch`, but on Node it follows HTTP_PROXY, HTTPS_PROXY and NO_PROXY. */
export const proxiedFetch: typeof fetch = async (input, init) => {
  const proxy = proxyFor(input instanceof Request ? input.url : String(input))
  if (proxy === undefined) return fetch(input, init)
  try {
    return await fetch(input, Object.assign({ dispatcher: await agentOf(proxy, false) }, init))
  } catch (error) {
    throw error instanceof TypeError ? proxyError(proxy, error) : error
  }
}

/** Returns the `dispatcher` option for the WebSocket of Node, whose constructor cannot wait for the library. */
export const tunnelDispatcher = (proxy: ProxyChoice): object => ({
  dispatch: (options: Dispatcher.DispatchOptions, handler: Dispatcher.DispatchHandler): boolean => {
    agentOf(proxy, true)
      .then((agent) => agent.dispatch(options, handler))
      .catch((error: unknown) => handler.onError?.(proxyError(proxy, error)))
    return true
  },
})
