/** Sends requests of Node's `fetch` and `WebSocket` through a proxy. Loads undici only when one is needed. */
import type * as Undici from 'undici'
import type { Dispatcher } from 'undici'
import { type ProxyChoice, proxyFor } from '../proxy.ts'
import { proxyError } from './exchange.ts'
import { observedFetch } from './unsent.ts'

/** Bundlers for browsers do not follow a name in a variable. */
const LIBRARY: string = 'undici'

const agents = new Map<string, Promise<Dispatcher>>()

/** Returns a new `ProxyAgent` of undici with these further options. Unlike the original, it accepts any 2xx for CONNECT. */
export const proxyAgent = async (proxy: ProxyChoice, options: object): Promise<object> => {
  const { Pool, ProxyAgent }: typeof Undici = await import(/* webpackIgnore: true */ /* @vite-ignore */ LIBRARY)
  const clientFactory = (origin: URL, poolOptions: object): Dispatcher => {
    const pool = new Pool(origin, poolOptions)
    const connect = pool.connect.bind(pool)
    return Object.assign(pool, {
      connect: async (request: Dispatcher.ConnectOptions): Promise<Dispatcher.ConnectData> => {
        const answer = await connect(request)
        return answer.statusCode > 200 && answer.statusCode < 300 ? { ...answer, statusCode: 200 } : answer
      },
    })
  }
  return new ProxyAgent({ ...options, uri: proxy.origin, headers: proxy.headers(), clientFactory })
}

/** Many proxies allow tunnels only to port 443, so plain HTTP uses none unless it must. */
const agentOf = (proxy: ProxyChoice, needsTunnel: boolean): Promise<Dispatcher> => {
  const key = JSON.stringify([proxy.origin, proxy.headers(), needsTunnel])
  const agent = agents.get(key) ?? (proxyAgent(proxy, { proxyTunnel: needsTunnel }) as Promise<Dispatcher>)
  agents.set(key, agent)
  return agent
}

/** Like `fetch`, but on Node it follows HTTP_PROXY, HTTPS_PROXY and NO_PROXY. */
export const proxiedFetch: typeof fetch = async (input, init) => {
  const proxy = proxyFor(input instanceof Request ? input.url : String(input))
  if (proxy === undefined) return observedFetch(input, init)
  try {
    return await observedFetch(input, Object.assign({ dispatcher: await agentOf(proxy, false) }, init))
  } catch (error) {
    throw error instanceof TypeError ? proxyError(proxy, error) : error
  }
}

/** Returns the `dispatcher` option for the WebSocket of Node, whose constructor cannot wait for the library. */
export const tunnelDispatcher = (proxy: ProxyChoice): object => ({
  dispatch: (options: Dispatcher.DispatchOptions, handler: Dispatcher.DispatchHandler): boolean => {
    agentOf(proxy, true)
      .then((agent) => agent.dispatch(options, handler))
      // undici also passes no controller for a request that has not started.
      .catch((error: unknown) => handler.onResponseError?.(null as never, proxyError(proxy, error)))
    return true
  },
})
