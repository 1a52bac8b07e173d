/** Proofs of keys (P2). An owner reads its own entries without a token, and the holder of the cluster key reads all. */
import { ANONYMOUS, CLUSTER_KEY_HOLDER, type Principal } from '@rollcall/core'
import {
  fail,
  KEY_PROOF_HEADER,
  type KeyProof,
  OPERATOR_PROOF_HEADER,
  ok,
  parseKeyProof,
  parseOperatorProof,
  type Result,
} from '@rollcall/protocol'
import type { FastifyRequest } from 'fastify'
import type { HttpContext } from '../context.ts'
import { bodyText } from '../routing/input.ts'
import type { DeclaredRoute, RouteCall } from '../routing/route.ts'

export const mayBeOwner = (declared: DeclaredRoute<HttpContext>, { headers }: FastifyRequest): boolean =>
  declared.isOwner !== undefined && headers[KEY_PROOF_HEADER] !== undefined

/** Returns the caller of a request that has a proof of the operator. A route that needs none ignores an invalid one. */
export const provenCaller = async (context: HttpContext, request: FastifyRequest): Promise<Principal> => {
  const { principal, headers, method, url } = request
  if (principal.scopes.includes('admin')) return principal
  const proof = parseOperatorProof(String(headers[OPERATOR_PROOF_HEADER]), { method, url, body: bodyText(request) })
  const isForeign = proof !== undefined && !context.registry.cluster.isClusterKey(proof.publicKey)
  const key = isForeign ? FOREIGN_KEY : await provenKey(context, proof, OPERATOR_PROOF_HEADER)
  if (key.ok) return CLUSTER_KEY_HOLDER
  return principal === ANONYMOUS ? { ...ANONYMOUS, rejection: key } : principal
}

const FOREIGN_KEY = fail(
  'unauthenticated',
  'the cluster key that signed the request was replaced, or belongs to another cluster',
  {
    foreign_key: true,
  },
)

/** Fails if the proof is invalid, whether or not the entry exists. */
export const isOwner = async <Context extends HttpContext>(
  declared: DeclaredRoute<Context>,
  parsed: Result<RouteCall<Context>>,
): Promise<Result<boolean>> => {
  // Other failures may tell what exists.
  if (!parsed.ok) return parsed.code === 'node_not_ready' ? parsed : ok(false)
  const call = parsed.value
  const { cluster } = call.context.registry
  const proof = parseKeyProof(String(call.request.headers[KEY_PROOF_HEADER]))
  const key = await provenKey(call.context, proof, KEY_PROOF_HEADER)
  if (!key.ok) return key
  const isOwn = (await declared.isOwner?.(call, key.value)) === true
  // Comes last, because the look-up of the owner may have fetched the entity.
  return cluster.teams.denial(cluster.developerOfKey(key.value), call.request.principal, 'read') ?? ok(isOwn)
}

const provenKey = async (
  { clock, settings, verifier }: HttpContext,
  proof: KeyProof | undefined,
  header: string,
): Promise<Result<Uint8Array>> => {
  if (proof === undefined) return fail('malformed', `invalid ${header}: expected a public key, a time and a signature`)
  const offsetSeconds = Math.round(Math.abs(clock.wallMs() - proof.timeMs) / 1_000)
  if (offsetSeconds > settings.heartbeat.maxClockSkewSeconds)
    return fail('clock_skew', `the time in ${header} differs from that of the node by ${offsetSeconds} s`)
  if (!(await verifier.verify(proof.publicKey, proof.message, proof.signature)))
    return fail('signature_invalid', `invalid signature in ${header}`)
  return ok(proof.publicKey)
}
