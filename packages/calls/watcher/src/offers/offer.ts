/** Decides whether the offer of a target counts, and what its record then says. */
import type { EntityFields } from '@rollcall/client'
import type { Callable } from '@rollcall/protocol'
import type { Agent } from '@rollcall/serving'
import type { Described } from '../probes/description.ts'
import type { Target } from '../target.ts'

/**
 * Takes the offer from a target of a fleet that may not make it. Whoever writes labels could otherwise send callers to any
 * address that the watcher reaches.
 * @param places compose projects and namespaces whose labels count. `*` stands for all.
 * @param loginPlaces those whose labels may also ask for people's logins and keys. Elsewhere such a service takes no call at all,
 * because its calls would run without the account that its server expects.
 */
export const withAllowedOffer = (
  target: Target,
  places: readonly string[],
  loginPlaces: readonly string[] = [],
): Target => {
  const { callable, self } = target
  if (callable === undefined || self !== undefined) return target
  const why = obstacleOf(target, places) ?? (callable.login && missingOption(target, loginPlaces, '--logins-in'))
  if (why === undefined) return target
  return { ...target, callable: undefined, warnings: [...target.warnings, `callable has no effect: ${why}`] }
}

export const NOT_CALLED = 'it is neither an MCP server nor an A2A agent'

/** Returns why the offer of a target does not count, given that it is an agent. @param agent undefined before its card is read. */
export const obstacleOfAgent = ({ callable, isCallableByDefault }: Target, agent?: Agent): string | undefined => {
  // An agent can do more than any list of tools shows, so its owner must name it.
  if (isCallableByDefault === true)
    return 'it is an A2A agent, for which defaults do not count; set it for this service'
  if (callable?.tools !== undefined)
    return 'A2A cannot restrict a message to one skill, so a list of skills offers nothing; offer the whole agent'
  return agent !== undefined && agent.via === undefined ? 'its card offers neither JSON-RPC nor HTTP+JSON' : undefined
}

/** Returns the fields of the record that depend on the offer. A server that has not answered yet counts as an MCP server. */
export const offeredFields = (target: Target, described: Described): EntityFields => {
  const { fields, isWhole, agent } = described
  if (target.callable === undefined) return {}
  const { same_as: proof, ...callable }: Callable = { ...target.callable, envelope: true, tasks: true }
  const takesCalls = !isWhole || typeof fields.transport === 'string' || target.openapi !== undefined
  if (agent === undefined) return { callable: takesCalls ? callable : null }
  const { resources: _resources, roots: _roots, ...offer } = callable
  if (obstacleOfAgent(target, agent) !== undefined) return { callable: null }
  const isSame = proof !== undefined && proof.public_key === agent.zyndKey
  return { callable: { ...offer, agent: true, ...(isSame && { same_as: proof }) } }
}

const obstacleOf = (target: Target, places: readonly string[]): string | undefined => {
  const { team, address, command, protocol, down } = target
  if (protocol === 'http' && target.openapi === undefined) return NOT_CALLED
  if (target.isUnread === true) return 'detection is off, so its tools are not read'
  const ofAgent = protocol === 'a2a' ? obstacleOfAgent(target) : undefined
  if (ofAgent !== undefined) return ofAgent
  if ((address ?? command ?? down) === undefined) return 'the watcher has no address of it, and does not run it'
  if (team === undefined) return 'it needs the token of a team'
  return missingOption(target, places, '--callable-in')
}

const missingOption = ({ place }: Target, places: readonly string[], option: string): string | undefined => {
  const isAllowed = place === undefined || places.includes('*') || places.includes(place)
  return isAllowed ? undefined : `start the watcher with ${option} ${place || "'*'"}`
}
