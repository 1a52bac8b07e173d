/** Reads what an issuer publishes: its OpenID Connect discovery document and its key set. */
import { readInputFile, readTextFile } from '@rollcall/identity/node'
import { readUpTo, send } from '@rollcall/outbound'
import { isJsonObject, jsonProblem, quoteText } from '@rollcall/protocol'
import { MANY_TENANTS } from './providers.ts'
import type { IssuerSettings } from './settings.ts'

/** What a browser needs for the code flow. */
export interface Endpoints {
  readonly authorization: string
  readonly token: string
}

export interface Documents {
  readonly keySet: Readonly<Record<string, unknown>>
  /** Absent if the issuer serves only workloads, or if the settings name its keys. */
  readonly endpoints?: Endpoints | undefined
}

const BYTES_MAX = 1024 * 1024

/** @throws Error that names the cause. */
export const readDocuments = async (settings: IssuerSettings, signal: AbortSignal): Promise<Documents> => {
  const { issuer, keysFile, keysUrl } = settings
  if (keysFile !== '') return { keySet: objectIn(readTextFile(keysFile), keysFile) }
  if (keysUrl !== '') return { keySet: await getJson(keysUrl, settings, signal) }
  const found = await getJson(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`, settings, signal)
  if (String(found.issuer).includes('{tenantid}')) throw new Error(MANY_TENANTS)
  if (found.issuer !== issuer)
    throw new Error(`the provider calls itself ${quoteText(String(found.issuer), 300)}; set issuer to exactly that`)
  const [keys, authorization, token] = [found.jwks_uri, found.authorization_endpoint, found.token_endpoint].map((url) =>
    endpointOf(url, issuer),
  )
  if (keys === undefined) throw new Error('the discovery document has no jwks_uri with https; set keys_url')
  const endpoints = authorization === undefined || token === undefined ? undefined : { authorization, token }
  return { keySet: await getJson(keys, settings, signal), endpoints }
}

/** Accepts `http:` only from an issuer that has it too. */
const endpointOf = (url: unknown, issuer: string): string | undefined =>
  typeof url === 'string' && URL.canParse(url) && ['https:', new URL(issuer).protocol].includes(new URL(url).protocol)
    ? url
    : undefined

const objectIn = (text: string, source: string): Readonly<Record<string, unknown>> => {
  const problem = jsonProblem(text)
  const value: unknown = problem === undefined ? JSON.parse(text) : undefined
  if (!isJsonObject(value)) throw new Error(`${source} is not a JSON object${problem ? `: ${problem}` : ''}`)
  return value
}

/** Follows no redirect, which would take the node's token to another place. Both files can change at any time. */
const getJson = async (url: string, { caFile, tokenFile }: IssuerSettings, signal: AbortSignal) => {
  const ca = caFile === '' ? undefined : readInputFile(caFile)
  const token = tokenFile === '' ? undefined : readTextFile(tokenFile).trim()
  const headers = {
    accept: 'application/json, application/jwk-set+json',
    ...(token && { authorization: `Bearer ${token}` }),
  }
  const target = new URL(url)
  const shown = target.origin + target.pathname
  const { status, body, via } = await send({ url, headers, ca, signal }).catch((error: Error) => {
    throw new Error(`${shown}: ${signal.aborted ? 'no answer in time' : error.message}`)
  })
  if (status !== 200) {
    body.destroy()
    throw new Error(`${shown} responded with status ${status}${via}`)
  }
  const bytes = await readUpTo(body, BYTES_MAX)
  if (bytes === undefined) throw new Error(`${shown} is larger than ${BYTES_MAX} bytes`)
  return objectIn(String(bytes), shown)
}
