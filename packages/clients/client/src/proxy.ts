/** Chooses the proxy by the variables of this process. Browsers choose their proxy themselves. */
import { chooseProxy, type ProxyVariables } from '@rollcall/protocol'

export interface ProxyChoice {
  /** Scheme, host and port. Safe to print. */
  readonly origin: string
  /** Name of the environment variable. */
  readonly variable: string
  /** Headers for the proxy, with its password. */
  headers(): Record<string, string>
}

const processVariables = (): ProxyVariables => (globalThis.process?.versions?.node === undefined ? {} : process.env)

/** Returns the proxy for an http, https, ws or wss URL, if any. @throws RangeError if its variable is invalid. */
export const proxyFor = (url: string, variables: ProxyVariables = processVariables()): ProxyChoice | undefined =>
  chooseProxy(url, variables)
