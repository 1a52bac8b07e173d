/** Chooses the entity that a call goes to, among those that allow the caller (R2, R7). Needs a full node. */
import { ANONYMOUS, allows, type EntityView, isRouted, type Principal, type Registry, routable } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import {
  type EntityId,
  exposedPathOf,
  type Failure,
  fail,
  mayCall,
  type NodeId,
  ok,
  parseEntityId,
  parseServiceId,
  type Result,
} from '@rollcall/protocol'
import type { RelayInit } from '../../host.ts'
import type { Target } from '../callers/target.ts'
import type { Directory } from './directory.ts'

export interface Question {
  readonly target: Target
  readonly principal: Principal
  readonly mayRead: boolean
  /** Digits of the instance that holds the caller's MCP session. */
  readonly pinned: string | undefined
}

export interface Destination {
  /** Id of the entity; of the service if no instance is connected. */
  readonly id: EntityId
  readonly name: string
  /** The caller named a service. */
  readonly isOfService: boolean
  /** Node at which the tunnel ends; undefined if there is none. */
  readonly node: NodeId | undefined
  readonly lastBeatMs: number | undefined
}

export type Locate = (question: Question) => Promise<Result<Destination>>

export const withLastHeartbeat = (failure: Failure, { lastBeatMs }: Destination): Failure =>
  failure.code === 'agent_offline'
    ? fail(failure.code, failure.message, { last_heartbeat: lastBeatMs === undefined ? null : isoTime(lastBeatMs) })
    : failure

interface Named {
  readonly id: EntityId
  readonly name: string
  readonly isOfService: boolean
  readonly entities: readonly EntityView[]
}

export const locator =
  ({ registry, random }: RelayInit, directory: Directory): Locate =>
  async ({ target, principal, mayRead, pinned }) => {
    const readiness = registry.cluster.readiness('reads')
    if (!readiness.ready) return fail('node_not_ready', 'the node is not ready; the request was not sent')
    const named = await namedBy(target, mayRead, registry, directory)
    const exposed = named?.entities.filter(({ record }) => exposedPathOf(record) !== undefined) ?? []
    const rights = { hasCallScope: allows(principal, 'call'), teams: principal.teams }
    const allowed = exposed.filter(({ record }) => mayCall(record.profile.relayAllow ?? [], rights))
    if (allowed.length === 0 && (!mayRead || exposed.length > 0)) return denialOf(principal)
    if (named === undefined) return fail('entity_not_found', 'no agent or service has this address')
    if (exposed.length === 0 && named.entities.length > 0)
      return fail('not_found', `${named.id} is not exposed; start it with rollcall run --expose PORT`)
    const { isOfService, name } = named
    // The tunnel of an instance that was taken out of routing may still be open.
    const connected = allowed.filter(
      ({ id, inactiveReason }) => directory.nodeOf(id) !== undefined && inactiveReason !== 'revoked',
    )
    let chosen = connected[0]
    if (isOfService && pinned !== undefined) {
      chosen = allowed.find(({ id }) => id.endsWith(pinned))
      // MCP clients start a new session after a 404.
      if (chosen === undefined || (!isRouted(chosen) && !connected.includes(chosen)))
        return fail('not_found', 'the instance that held this MCP session is gone; start a new session')
    } else if (isOfService) {
      const healthy = routable(connected)
      chosen = healthy[Math.floor(random.next() * healthy.length)]
    }
    const id = chosen?.id ?? named.id
    const lastBeatMs = chosen === undefined ? newestBeatOf(allowed) : chosen.lastBeatMs
    return ok({ id, name, isOfService, node: chosen && directory.nodeOf(id), lastBeatMs })
  }

/** The same for an agent that does not exist, so that it tells a stranger nothing. */
const denialOf = (principal: Principal): Failure =>
  principal.id === ANONYMOUS.id
    ? fail('unauthenticated', 'missing token: expected Rollcall-Authorization: Bearer, with the scope call')
    : fail(
        'forbidden',
        allows(principal, 'call') ? 'no agent at this address allows your teams' : 'the token lacks the scope call',
      )

const newestBeatOf = (entities: readonly EntityView[]): number | undefined =>
  entities.reduce((newest, { lastBeatMs = 0 }) => Math.max(newest, lastBeatMs), 0) || undefined

const namedBy = async (
  target: Target,
  mayRead: boolean,
  registry: Registry,
  directory: Directory,
): Promise<Named | undefined> => {
  const { catalog, entities } = registry
  const ids = !('id' in target) ? [] : target.id.includes(':') ? [target.id] : ID_PREFIXES.map((one) => one + target.id)
  const name = 'id' in target ? ids.find((id) => parseServiceId(id) !== undefined) : target
  const resolved = name === undefined ? undefined : catalog.resolve(name)
  const service = resolved?.services[0]
  let entity = resolved?.bound
  // Anybody can join a service without an owner, and would then get the calls and tokens of others.
  const isOwned = service?.developerId !== undefined
  // In a private cluster, the id of an agent that allows anyone is its secret. Its name can be guessed, so it is an address for
  // strangers only if the owner has declared or bound it.
  const isAddress = mayRead || service?.declared !== undefined
  if (resolved !== undefined && entity === undefined && isOwned && isAddress)
    return { id: service.id, name: service.name, isOfService: true, entities: resolved.entities() }
  for (const id of ids.flatMap((one) => parseEntityId(one) ?? [])) {
    // The report of a tunnel is faster than the gossip of its registration.
    const found = await (directory.nodeOf(id) === undefined ? entities.get(id, 'local') : entities.locate(id))
    if (found.ok) entity = found.value
  }
  return entity && { id: entity.id, name: entity.record.profile.name, isOfService: false, entities: [entity] }
}

const ID_PREFIXES = ['zns:', 'zns:svc:', 'zns:service:']
