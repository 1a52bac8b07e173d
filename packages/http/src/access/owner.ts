/** Proofs of keys (P2). An owner reads its own entries without a token, and the holder of the cluster key reads all. */
import { CLUSTER_KEY_HOLDER, type Principal } from '@rollcall/core'
import { fail, KEY_PROOF_HEADER, ok, parseKeyProof, type Result } from '@rollcall/protocol'
import type { FastifyRequest } from 'fastify'
import type { HttpContext } from '../context.ts'
import type { DeclaredRoute, RouteCall } from '../routing/route.ts'

export const hasKeyProof = ({ headers }: FastifyRequest): boolean => headers[KEY_PROOF_HEADER] !== undefined

/** Returns the caller of a request that has a proof. Only one of the cluster key changes who that is. */
export const provenCaller = async (context: HttpContext, request: FastifyRequest): Promise<Result<Principal>> => {
  const { principal, headers } = request
  const claimed = parseKeyProof(String(headers[KEY_PROOF_HEADER]))?.publicKey
  if (claimed === undefined || !context.registry.cluster.isClusterKey(claimed) || principal.scopes.includes('admin'))
    return ok(principal)
  const key = await provenKey(context, request)
  return key.ok ? ok(CLUSTER_KEY_HOLDER) : key
}

/** Fails if the proof is invalid, whether or not the entry exists. */
export const isOwner = async <Context extends HttpContext>(
  declared: DeclaredRoute<Context>,
  parsed: Result<RouteCall<Context>>,
): Promise<Result<boolean>> => {
  // Other failures may tell what exists.
  if (!parsed.ok) return parsed.code === 'node_not_ready' ? parsed : ok(false)
  const call = parsed.value
  const { cluster } = call.context.registry
  const key = await provenKey(call.context, call.request)
  if (!key.ok) return key
  const isOwn = (await declared.isOwner?.(call, key.value)) === true
  // Comes last, because the look-up of the owner may have fetched the entity.
  return cluster.teams.denial(cluster.developerOfKey(key.value), call.request.principal, 'read') ?? ok(isOwn)
}

const provenKey = async (
  { clock, settings, verifier }: HttpContext,
  { headers }: FastifyRequest,
): Promise<Result<Uint8Array>> => {
  const proof = parseKeyProof(String(headers[KEY_PROOF_HEADER]))
  if (proof === undefined)
    return fail('malformed', `invalid ${KEY_PROOF_HEADER}: expected a public key, a time and a signature`)
  const offsetSeconds = Math.round(Math.abs(clock.wallMs() - proof.timeMs) / 1_000)
  if (offsetSeconds > settings.heartbeat.maxClockSkewSeconds)
    return fail('clock_skew', `the time in ${KEY_PROOF_HEADER} differs from that of the node by ${offsetSeconds} s`)
  if (!(await verifier.verify(proof.publicKey, proof.message, proof.signature)))
    return fail('signature_invalid', `invalid signature in ${KEY_PROOF_HEADER}`)
  return ok(proof.publicKey)
}
