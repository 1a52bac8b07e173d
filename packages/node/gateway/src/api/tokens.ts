/** Lists the tokens of the cluster, takes the children that parents have signed, and revokes tokens without the cluster key. */

import { changerDenial } from '@rollcall/access'
import { RevokedSchema, RuleOutcomeSchema, type TokenJson, TokenSchema } from '@rollcall/answers'
import {
  aboutToken,
  type ClusterToken,
  expiresSoon,
  isOperator,
  type Principal,
  type Registry,
  type RulePlan,
  revocationProblem,
} from '@rollcall/core'
import { field, inBody, isoTime } from '@rollcall/http'
import { changeRules } from '@rollcall/module'
import {
  base64,
  CHILD_LIMITS,
  decodeChild,
  fail,
  formatSelection,
  fromBase64,
  ok,
  type Result,
  type SignedChild,
  setRule,
  TOKEN_ID_CHARS,
  TOKEN_SUBJECT,
  tokenIdIn,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { instancesOfToken, unroutingRoute } from './token-instances.ts'

export const tokenRoutes: readonly Route[] = [
  route({
    id: 'listTokens',
    endpoint: 'GET /v1/cluster/tokens',
    access: 'admin',
    admitsScope: 'mint',
    cost: 'read',
    served: 'local',
    docs: {
      summary: 'List the tokens of the cluster that are not revoked, oldest first',
      description: 'A proof of the cluster key replaces the admin token. A parent gets itself and its children.',
      tag: 'node',
      responses: { 200: Type.Object({ tokens: Type.Array(TokenSchema) }) },
    },
    isOwner: ({ context }, key) => context.registry.cluster.isClusterKey(key),
    handler: async ({ context, request: { principal } }) => {
      const all = context.registry.cluster.tokens.list()
      const isOnlyParent = principal.scopes.includes('mint') && !isOperator(principal)
      const shown = isOnlyParent ? all.filter((token) => isOwn(principal, token.id) || isParent(principal, token)) : all
      return ok({ tokens: await Promise.all(shown.map((one) => tokenJson(context, one))) })
    },
  }),
  route({
    id: 'getOwnToken',
    endpoint: 'GET /v1/cluster/tokens/self',
    access: 'holder',
    cost: 'read',
    served: 'local',
    docs: { summary: 'Show what the token of this request may do', tag: 'node', responses: { 200: TokenSchema } },
    handler: async ({ context, request: { principal } }) => {
      const token = context.registry.cluster.tokens.get(tokenIdIn(principal.subject) ?? '')
      if (token === undefined || principal.isLocal) return fail('not_found', 'the request has no token of the cluster')
      return ok(await tokenJson(context, token))
    },
  }),
  route({
    id: 'addChildToken',
    endpoint: 'POST /v1/cluster/tokens',
    access: 'holder',
    cost: 'write',
    served: 'local',
    body: inBody({
      child: field.text(2 * CHILD_LIMITS.bytesMax, {
        description: 'What the key of the parent has signed, in base64.',
      }),
    }),
    docs: {
      summary: 'Create a token that is narrower than that of this request, at all nodes',
      description: 'Requires a token with the scope mint, and a full node.',
      tag: 'node',
      responses: { 200: RuleOutcomeSchema },
    },
    handler: async (call) => {
      const { context, request, body } = call
      const child = await verifiedChild(context, request.principal, body.child)
      return child.ok ? changeRules(call, () => admissionOf(context, child.value)) : child
    },
  }),
  route({
    id: 'revokeToken',
    endpoint: 'POST /v1/cluster/revocations',
    access: 'holder',
    cost: 'write',
    served: 'local',
    body: inBody({ id: field.text(TOKEN_ID_CHARS, { description: 'Id of a token of the cluster.' }) }),
    docs: {
      summary: 'Revoke a token of the cluster, at all nodes',
      description:
        'Requires that token itself, its parent, or the token or login of an admin of the cluster. Its children end too. Its instances stay routed.',
      tag: 'node',
      responses: { 200: RevokedSchema },
    },
    handler: async (call) => {
      const { context, request, body } = call
      const outcome = await changeRules(call, () => revocationOf(context.registry, request.principal, body.id))
      // An admin can list the instances, and anybody else learns only whether there are any.
      if (!outcome.ok || (isOperator(request.principal) && !isOwn(request.principal, body.id))) return outcome
      const { changes, hasMore, unanswered, gone } = await instancesOfToken(context, body.id, { sinceMs: 0, limit: 1 })
      const isKnown = changes.length > 0 || (!hasMore && unanswered.length + gone.length === 0)
      return ok({ ...outcome.value, has_instances: isKnown ? changes.length > 0 : null })
    },
  }),
  unroutingRoute,
]

const isOwn = ({ subject, isLocal }: Principal, id: string): boolean => subject === TOKEN_SUBJECT + id && !isLocal

const isParent = (caller: Principal, token: ClusterToken | undefined): boolean =>
  token?.child !== undefined && isOwn(caller, token.child.parentId)

/** The request must have the token of the parent too, so that its key file alone is worth nothing. */
const verifiedChild = async (
  { verifier, clock, settings }: GatewayContext,
  caller: Principal,
  text: string,
): Promise<Result<SignedChild>> => {
  const child = decodeChild(fromBase64(text) ?? new Uint8Array())
  if (!child.ok) return child
  const { parentId, issuedAtMs, check } = child.value
  if (!isOwn(caller, parentId)) return fail('forbidden', `the request lacks the token of the parent ${parentId}`)
  if (issuedAtMs > clock.wallMs() + 1_000 * settings.heartbeat.maxClockSkewSeconds)
    return fail('clock_skew', 'the token is dated in the future: correct the clock of the machine that signed it')
  const [message = new Uint8Array()] = check.messages
  const isSigned = await verifier.verify(check.publicKey, message, check.signature)
  return isSigned ? child : fail('signature_invalid', 'invalid signature of the parent')
}

const admissionOf = ({ registry, clock }: GatewayContext, child: SignedChild): Result<RulePlan> => {
  const rule = registry.cluster.tokens.admit(child, clock.wallMs())
  if (!rule.ok) return rule
  // The caller may be repeating a request whose answer was lost.
  if (rule.value === undefined) return ok({ drafts: [], deeds: [] })
  const deed = { action: 'grant', subject: TOKEN_SUBJECT + child.id, ...aboutToken(child.id, child.grant) }
  return ok({ drafts: [setRule(rule.value)], deeds: [deed] })
}

const revocationOf = (registry: Registry, caller: Principal, id: string): Result<RulePlan> => {
  const [{ tokens }, subject] = [registry.cluster, TOKEN_SUBJECT + id]
  const denial = isOwn(caller, id) || isParent(caller, tokens.get(id)) ? undefined : changerDenial(registry, caller)
  const isOfParent = tokens.get(caller.subject.slice(TOKEN_SUBJECT.length))?.scopes.includes('mint') === true
  // The same for a typo and for the token of another, so that it tells nobody which ids exist.
  if (denial !== undefined)
    return isOfParent
      ? fail('forbidden', `your token has no child ${id}; \`rollcall token list\` shows its children`)
      : denial
  // The caller may be repeating a revocation that had not spread.
  if (tokens.isRevoked(id)) return ok({ drafts: [], deeds: [] })
  const deed = { action: 'revoke', subject, ...aboutToken(id, tokens.get(id)) }
  const revocation = setRule(tokens.revocationOf(id))
  return revocationProblem(tokens, id) ?? ok({ drafts: [revocation], deeds: [deed] })
}

const tokenJson = async ({ registry, clock }: GatewayContext, token: ClusterToken): Promise<TokenJson> => ({
  id: token.id,
  scopes: [...token.scopes],
  teams: await Promise.all(
    token.teams.map(async (id) => {
      const developer = await registry.developers.get(id)
      const handle = developer.ok ? developer.value.handle : undefined
      return { developer_id: id, ...(handle && { handle }) }
    }),
  ),
  created_at: isoTime(token.createdAtMs),
  ...(token.expiresAtMs && { expires_at: isoTime(token.expiresAtMs) }),
  ...(expiresSoon(token, clock.wallMs()) && { expires_soon: true }),
  note: token.note,
  ...(token.replaces && { replaces: token.replaces.id, first_id: token.replaces.firstId }),
  ...(token.replacedBy && { replaced_by: token.replacedBy.id }),
  ...(token.tools && { tools: formatSelection(token.tools) }),
  ...(token.parenthood && { public_key: base64(token.parenthood.publicKey) }),
  ...(token.child && { parent: token.child.parentId, hash: token.child.signed.hash }),
})
