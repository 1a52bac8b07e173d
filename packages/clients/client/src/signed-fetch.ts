/**
 * Signs HTTP requests with the key of an entity, so that any server can verify which entity sends them. Follows RFC 9421
 * with the profile of Web Bot Auth. The server reads the key from the key set of the entity at a registry.
 *
 * @example
 * const ask = signedFetch({ signer, registry: 'https://registry.example' })
 * const response = await ask('https://other-agent.example/tasks', { method: 'POST', body })
 */
import { base64, type EntityType, entityIdOf, type Signer, utf8, webKeyOf } from '@rollcall/protocol'
import { type Clock, systemClock } from './clock.ts'
import { proxiedFetch } from './http/proxied-fetch.ts'
import { Roster } from './roster.ts'

export interface SignedFetchOptions {
  readonly signer: Signer
  /** Default `agent`. */
  readonly type?: EntityType
  /** Public URL of a node. Most verifiers accept only HTTPS. */
  readonly registry: string
  /** Time for which a signature is valid, 60 s by default. */
  readonly validMs?: number
  readonly fetch?: typeof fetch
  readonly clock?: Pick<Clock, 'wallMs'>
}

const VALID_MS = 60_000

/**
 * Returns a `fetch` that signs each request.
 *
 * It does not follow redirects, because a signature is valid for one host and another host could misuse it.
 */
export const signedFetch = (options: SignedFetchOptions): typeof fetch => {
  const { signer, type = 'agent', validMs = VALID_MS, fetch: send = proxiedFetch, clock = systemClock } = options
  const id = encodeURIComponent(entityIdOf(type, signer.publicKey))
  // Without the type, verifiers expect the origin of a key directory and ignore this URL.
  const agent = `"${new Roster([options.registry]).current}/v1/entities/${id}/jwks.json";type=jwks_uri`
  const { kid } = webKeyOf(signer.publicKey)
  return (input, init) => {
    const request = new Request(input, { redirect: 'manual', ...init })
    const created = Math.floor(clock.wallMs() / 1_000)
    const expires = created + Math.ceil(validMs / 1_000)
    const covered = `("@authority" "signature-agent";key="sig1")`
    const params = `${covered};created=${created};expires=${expires};keyid="${kid}";tag="web-bot-auth"`
    const base = [
      `"@authority": ${new URL(request.url).host}`,
      `"signature-agent";key="sig1": ${agent}`,
      `"@signature-params": ${params}`,
    ].join('\n')
    request.headers.set('signature-agent', `sig1=${agent}`)
    request.headers.set('signature-input', `sig1=${params}`)
    request.headers.set('signature', `sig1=:${base64(signer.sign(utf8(base)))}:`)
    return send(request)
  }
}
