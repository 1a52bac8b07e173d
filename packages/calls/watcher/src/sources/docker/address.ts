/** Finds the engine where Docker's command does: by DOCKER_HOST, else by the context, else at the usual socket. */
import { existsSync } from 'node:fs'
import type { RequestOptions } from 'node:https'
import { join } from 'node:path'
import { readTextFile } from '@rollcall/identity/node'
import { messageOf } from '../../event.ts'
import { type Environment, UsageError } from '../../input.ts'
import { type Context, configFolder, currentContext } from './context.ts'

const SOCKET = 'unix:///var/run/docker.sock'
const usualHost = (): string => (process.platform === 'win32' ? 'npipe:////./pipe/docker_engine' : SOCKET)
const PORT = 2375
const FILES = { ca: 'ca.pem', cert: 'cert.pem', key: 'key.pem' }

interface Endpoint {
  /** For messages. */
  readonly host: string
  /** Has the protocol `https:` for TLS. */
  readonly options: RequestOptions
  /** Goes before the path of each request. */
  readonly basePath: string
}

export interface EngineAddress extends Endpoint {
  /** What is set in vain, and why. */
  readonly warnings: readonly string[]
}

/** @throws UsageError for an invalid DOCKER_HOST, and for certificates that cannot be read. */
export const engineAddress = (environment: Environment): EngineAddress => {
  const warnings: string[] = []
  const idle = (names: readonly string[], reason: string): void => {
    for (const name of names) if (environment[name]) warnings.push(`${name} has no effect: ${reason}`)
  }
  const given = environment.DOCKER_HOST?.trim()
  const context = given ? undefined : usableContext(environment, warnings)
  const endpoint = endpointOf(given || context?.host || usualHost())
  if (endpoint === undefined) throw new UsageError('invalid DOCKER_HOST: expected unix://PATH or tcp://HOST:PORT.')
  if (given && environment.DOCKER_CONTEXT !== 'default') idle(['DOCKER_CONTEXT'], 'DOCKER_HOST comes first')
  idle(['DOCKER_API_VERSION'], 'the watcher agrees on a version with the engine')
  idle(['DOCKER_CUSTOM_HEADERS'], 'the watcher sends no such headers')
  const ofTls = ['DOCKER_TLS_VERIFY', 'DOCKER_TLS', 'DOCKER_CERT_PATH']
  let tls: RequestOptions | undefined
  if (endpoint.options.socketPath !== undefined) idle(ofTls, `${endpoint.host} is a local socket`)
  else {
    tls = context && tlsOfContext(context)
    if (tls !== undefined) idle(ofTls, `the context ${context?.name} has its own TLS settings`)
    // Beside a context, Docker's command would ignore these variables and send plain HTTP.
    tls ??= tlsOfVariables(environment, warnings)
    if (tls === undefined) idle(['DOCKER_CERT_PATH'], 'only DOCKER_TLS_VERIFY or DOCKER_TLS turns TLS on')
  }
  if (tls === undefined) return { ...endpoint, warnings }
  const options = { ...endpoint.options, ...tls, protocol: 'https:' }
  return { ...endpoint, host: `${endpoint.host} with TLS`, options, warnings }
}

/** A context is mostly chosen for other work, so one that the watcher cannot use does not stop it. */
const usableContext = (environment: Environment, warnings: string[]): Context | undefined => {
  try {
    const context = currentContext(environment)
    if (context === undefined) return undefined
    const endpoint = endpointOf(context.host)
    if (endpoint === undefined) throw new Error(`${context.name} has no unix:// or tcp:// address`)
    if (endpoint.host.startsWith('unix:') && !existsSync(endpoint.options.socketPath ?? ''))
      throw new Error(`the socket of ${context.name} does not exist`)
    return context
  } catch (error) {
    warnings.push(
      `Docker's context has no effect: ${messageOf(error)}; using ${usualHost()}, unless DOCKER_HOST is set`,
    )
    return undefined
  }
}

const endpointOf = (text: string): Endpoint | undefined => {
  const [, written, rest = text] = /^(\w+):\/\/(.*)$/.exec(text) ?? []
  const scheme = written ?? (/^\.{0,2}\//.test(text) ? 'unix' : 'tcp')
  if (scheme === 'unix' && rest === '') return endpointOf(SOCKET)
  if (scheme === 'unix' || scheme === 'npipe')
    return { host: `${scheme}://${rest}`, options: { socketPath: rest }, basePath: '' }
  const url = `tcp://${rest.replace(/^(?=[:/]|$)/, 'localhost')}`
  if ((scheme !== 'tcp' && scheme !== 'http') || !URL.canParse(url)) return undefined
  const { hostname, port, pathname } = new URL(url)
  const basePath = pathname.replace(/\/+$/, '')
  const options = { host: hostname.replace(/^\[|\]$/g, ''), port: port || PORT }
  return { host: `tcp://${hostname}:${options.port}${basePath}`, options, basePath }
}

const tlsOfContext = ({ certificateFolder, skipsVerification }: Context): RequestOptions | undefined => {
  const files = certificatesIn(certificateFolder)
  const isSecure = skipsVerification || Object.keys(files).length > 0
  return isSecure ? { ...files, rejectUnauthorized: !skipsVerification } : undefined
}

const tlsOfVariables = (environment: Environment, warnings: string[]): RequestOptions | undefined => {
  const { DOCKER_TLS_VERIFY: verifies, DOCKER_TLS: encrypts, DOCKER_CERT_PATH: path } = environment
  if (!verifies && !encrypts) return undefined
  if (/^(?:0|false|no|off)$/i.test(verifies ?? ''))
    warnings.push(`DOCKER_TLS_VERIFY=${verifies} turns TLS on, as for Docker's command; unset it to turn TLS off`)
  const folder = path || configFolder(environment)
  const files = certificatesIn(folder)
  if (verifies && files.ca === undefined)
    warnings.push(`${join(folder, FILES.ca)} does not exist; the engine needs a certificate of a public authority`)
  return { ...files, rejectUnauthorized: Boolean(verifies) }
}

const certificatesIn = (folder: string): Partial<Record<keyof typeof FILES, string>> => {
  const present = Object.entries(FILES).filter(([, file]) => existsSync(join(folder, file)))
  try {
    return Object.fromEntries(present.map(([option, file]) => [option, readTextFile(join(folder, file))]))
  } catch (error) {
    throw new UsageError(`cannot read the certificates for Docker: ${messageOf(error)}`)
  }
}
