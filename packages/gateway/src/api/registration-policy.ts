import type { Principal } from '@rollcall/core'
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
import { denialOf } from '../routing/access.ts'

/** Applies the registration policy to an entity. The registry verifies the developer proof. */
export const mayRegister = (context: GatewayContext, principal: Principal, operation: Operation): Result<undefined> => {
  const { registrationPolicy, registrationDevelopers } = context.settings
  if (registrationPolicy === 'open') return ok(undefined)
  if (registrationPolicy === 'token') return withToken(principal)
  const content = operationContent(operation)
  if (!content.ok) return content
  const profile = parseProfile(content.value.body)
  if (!profile.ok) return profile
  const proof = ownerOf(profile.value)
  return proof !== undefined && registrationDevelopers.includes(developerIdOf(proof.publicKey))
    ? ok(undefined)
    : fail('forbidden', 'this node accepts only entities of listed developers', { setting: 'registration.policy' })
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
  const { registrationPolicy, registrationDevelopers } = context.settings
  if (registrationPolicy === 'open') return ok(undefined)
  if (registrationPolicy === 'developers' && registrationDevelopers.includes(id)) return ok(undefined)
  const known = await context.registry.developers.get(id)
  if (known.ok) return ok(undefined)
  return registrationPolicy === 'token'
    ? withToken(principal)
    : fail('forbidden', 'this node accepts only listed developers', { setting: 'registration.policy' })
}

/** Applies the registration policy to a new service of this developer. */
export const mayCreateService = (
  context: GatewayContext,
  principal: Principal,
  owner: DeveloperId,
): Result<undefined> => {
  const { registrationPolicy, registrationDevelopers } = context.settings
  if (registrationPolicy === 'token') return withToken(principal)
  return registrationPolicy === 'open' || registrationDevelopers.includes(owner)
    ? ok(undefined)
    : fail('forbidden', 'this node accepts only services of listed developers', { setting: 'registration.policy' })
}

/** Names the setting in the failure, because the sender signed the request and may not expect that it needs a token. */
const withToken = (principal: Principal): Result<undefined> => {
  const denial = denialOf('admin', principal)
  if (denial === undefined) return ok(undefined)
  return fail(denial.code, `${denial.message}; this node requires one for registrations`, {
    setting: 'registration.policy',
  })
}
