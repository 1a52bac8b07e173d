import { allows, boundTeamsOf, isOperator, type Principal, writesFor } from '@rollcall/core'
import { registrationDenial } from '@rollcall/http'
import {
  type DeveloperId,
  developerIdOf,
  fail,
  type Operation,
  ok,
  operationContent,
  ownerOf,
  parseProfile,
  type Result,
} from '@rollcall/protocol'
import type { GatewayContext } from '../context.ts'

const SETTING = { setting: 'registration.policy' }
const LACKS_POLICY = fail(
  'node_not_ready',
  'this node has not yet fetched the policy of the cluster; the request was not applied',
)

/** Applies the registration policy to an entity. The registry verifies the developer proof. */
export const mayRegister = (context: GatewayContext, principal: Principal, operation: Operation): Result<undefined> => {
  if (context.registry.cluster.policy.current.registration.developers === undefined && !isBoundToTeams(principal))
    return admit(context, principal, { what: 'instances of listed teams and keys' })
  const content = operationContent(operation)
  if (!content.ok) return content
  const profile = parseProfile(content.value.body)
  if (!profile.ok) return profile
  const proof = ownerOf(profile.value)
  return admit(context, principal, {
    what: 'instances of listed teams and keys',
    owner: proof && developerIdOf(proof.publicKey),
  })
}

/**
 * Applies the registration policy to a developer. Developers use capacity and never expire, so strangers could otherwise
 * fill a closed registry with them. The developer of an accepted entity needs no further permission.
 */
export const mayRegisterDeveloper = async (
  context: GatewayContext,
  principal: Principal,
  id: DeveloperId,
): Promise<Result<undefined>> => {
  const admitted = admit(context, principal, { what: 'listed developers', owner: id })
  return admitted.ok || !(await context.registry.developers.get(id)).ok ? admitted : ok(undefined)
}

/** Applies the registration policy to a new service of this developer. */
export const mayCreateService = (
  context: GatewayContext,
  principal: Principal,
  owner: DeveloperId,
): Result<undefined> => admit(context, principal, { what: 'services of listed teams and keys', owner })

const isBoundToTeams = (principal: Principal): boolean =>
  boundTeamsOf(principal).length > 0 && allows(principal, 'register') && !allows(principal, 'admin')

/** Failures name the setting, because the sender signed the request and may not expect that it needs more. */
const admit = (
  { registry: { cluster } }: GatewayContext,
  principal: Principal,
  { what, owner }: { readonly what: string; readonly owner?: DeveloperId | undefined },
): Result<undefined> => {
  const { policy } = cluster
  const { needsToken, developers: listed } = policy.current.registration
  const teams = boundTeamsOf(principal)
  if (isBoundToTeams(principal) && !teams.some((team) => team === owner)) {
    const received =
      owner === undefined
        ? 'has none; use the whole text of `rollcall team token`, or pass its key, in commands as --developer-key'
        : 'belongs to another one'
    return fail('forbidden', `the token registers only for the team ${teams.join(' or ')}, and this ${received}`)
  }
  const isForTeam = writesFor(principal, owner) || (isOperator(principal) && cluster.teams.get(owner) !== undefined)
  if (listed !== undefined && !isForTeam && !listed.some((developer) => developer === owner))
    return fail('forbidden', `this node accepts only ${what}, and what a team registers with its token`, SETTING)
  if (allows(principal, 'register')) return ok(undefined)
  // A node that is not ready refuses the write by itself, with a better reason.
  if (!needsToken) return policy.certainty === 'unsure' && cluster.readiness().ready ? LACKS_POLICY : ok(undefined)
  // The policy may open what the defaults close.
  if (policy.certainty === 'unsure' && policy.current.applied.length === 0) return LACKS_POLICY
  return registrationDenial(principal)
}
