/** Lets an owner read its own entries without a token, by a proof of its key (P2). */
import { fail, KEY_PROOF_HEADER, ok, parseKeyProof, type Result } from '@rollcall/protocol'
import type { FastifyRequest } from 'fastify'
import type { HttpContext } from '../context.ts'
import type { DeclaredRoute, RouteCall } from '../routing/route.ts'

export const mayBeOwner = (declared: DeclaredRoute<HttpContext>, { headers }: FastifyRequest): boolean =>
  declared.isOwner !== undefined && headers[KEY_PROOF_HEADER] !== undefined

/** Fails if the proof is invalid, whether or not the entry exists. */
export const isOwner = async <Context extends HttpContext>(
  declared: DeclaredRoute<Context>,
  parsed: Result<RouteCall<Context>>,
): Promise<Result<boolean>> => {
  // Other failures may tell what exists.
  if (!parsed.ok) return parsed.code === 'node_not_ready' ? parsed : ok(false)
  const call = parsed.value
  const { clock, settings, verifier } = call.context
  const proof = parseKeyProof(String(call.request.headers[KEY_PROOF_HEADER]))
  if (proof === undefined)
    return fail('malformed', `invalid ${KEY_PROOF_HEADER}: expected a public key, a time and a signature`)
  const offsetSeconds = Math.round(Math.abs(clock.wallMs() - proof.timeMs) / 1_000)
  if (offsetSeconds > settings.heartbeat.maxClockSkewSeconds)
    return fail('clock_skew', `the time in ${KEY_PROOF_HEADER} differs from that of the node by ${offsetSeconds} s`)
  if (!(await verifier.verify(proof.publicKey, proof.message, proof.signature)))
    return fail('signature_invalid', `invalid signature in ${KEY_PROOF_HEADER}`)
  return ok((await declared.isOwner?.(call, proof.publicKey)) === true)
}
