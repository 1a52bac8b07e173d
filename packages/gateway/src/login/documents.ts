/** Reads what an issuer publishes: its OpenID Connect discovery document and its key set. */
import { readFile } from 'node:fs/promises'
import { get as httpGet, type IncomingMessage } from 'node:http'
import { get as httpsGet } from 'node:https'
import { isJsonObject, jsonProblem, quoteText } from '@rollcall/protocol'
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
  if (keysFile !== '') return { keySet: await readKeyFile(keysFile) }
  if (keysUrl !== '') return { keySet: await getJson(keysUrl, settings, signal) }
  const found = await getJson(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`, settings, signal)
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

const readKeyFile = async (file: string): Promise<Documents['keySet']> => objectIn(await readFile(file, 'utf8'), file)

const objectIn = (text: string, source: string): Readonly<Record<string, unknown>> => {
  const value: unknown = jsonProblem(text) === undefined ? JSON.parse(text) : undefined
  if (!isJsonObject(value)) throw new Error(`${source} is not a JSON object`)
  return value
}

/** Follows no redirect, which would take the node's token to another place. Both files can change at any time. */
const getJson = async (url: string, { caFile, tokenFile }: IssuerSettings, signal: AbortSignal) => {
  const ca = caFile === '' ? undefined : await readFile(caFile)
  const token = tokenFile === '' ? undefined : (await readFile(tokenFile, 'utf8')).trim()
  const headers = {
    accept: 'application/json, application/jwk-set+json',
    'user-agent': 'rollcall',
    ...(token && { authorization: `Bearer ${token}` }),
  }
  const target = new URL(url)
  const shown = target.origin + target.pathname
  const get = target.protocol === 'https:' ? httpsGet : httpGet
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(target, { agent: false, signal, headers, ca }, resolve).on('error', (error: NodeJS.ErrnoException) =>
      reject(new Error(`${shown}: ${signal.aborted ? 'no answer in time' : error.message || error.code}`)),
    )
  })
  if (response.statusCode !== 200) {
    response.destroy()
    throw new Error(`${shown} responded with status ${response.statusCode}`)
  }
  return objectIn(await boundedText(response, shown), shown)
}

/** @throws Error if the body is too large or incomplete. */
export const boundedText = async (response: IncomingMessage, source: string): Promise<string> => {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response) {
    bytes += chunk.length
    if (bytes > BYTES_MAX) throw new Error(`${source} is larger than ${BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}
