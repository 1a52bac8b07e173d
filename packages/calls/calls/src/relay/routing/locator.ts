/** Chooses the entity that a call goes to, among those that allow the caller (R2, R7). Needs a full node. */

import { decide, decisionAmong, lookUpService, NOT_EXPOSED, notRelayed, policyAt, RELAY } from '@rollcall/access'
import { type EntityView, isRouted, type Principal, type Registry } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import type { DeveloperId, RuleScope } from '@rollcall/protocol'
import {
  type EntityId,
  type Failure,
  fail,
  type NodeId,
  parseEntityId,
  parseServiceId,
  type Result,
} from '@rollcall/protocol'
import { partyOf } from '../../health/party.ts'
import type { Directory } from '../../tunnels/directory.ts'
import type { Target } from '../callers/target.ts'
import type { RelayInit } from '../init.ts'
import type { InstanceChoice } from './instance-choice.ts'

export interface Question {
  readonly target: Target
  readonly principal: Principal
  readonly mayRead: boolean
  /** Digits of the instance that holds the caller's MCP session. */
  readonly pinned: string | undefined
  /** Present for a new request, which the full node then logs. An edge node keeps no log of calls. */
  readonly entered?: Entered
}

export interface Entered {
  readonly address: string
  readonly requestId: string
  readonly method: string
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
  /** Whose rules apply. Absent if no instance is connected. */
  readonly scope?: RuleScope | undefined
  /** Who counts as one caller for the health of the instance (H9). */
  readonly party?: string | undefined
}

/** `called` and `refusal` are for the log. They are absent if the address names nothing that is exposed. */
export type Located = Result<Destination> & {
  readonly called?: { readonly name: string; readonly developerId: DeveloperId | undefined }
  readonly refusal?: string
  /** Present if the request has an open line in the log of calls. Must be called once. */
  readonly endLine?: ((outcome: string) => void) | undefined
}

export type Locate = (question: Question) => Promise<Located>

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
  ({ registry }: RelayInit, directory: Directory, choice: InstanceChoice): Locate =>
  async ({ target, principal, mayRead, pinned, entered }) => {
    const readiness = registry.cluster.readiness('reads')
    if (!readiness.ready) return fail('node_not_ready', 'the node is not ready; the request was not sent')
    const named = await namedBy(target, mayRead, registry, directory)
    const entities = named?.entities ?? []
    const decisions = entities.map((entity) => decide(registry, principal, entity, RELAY))
    const decision = decisionAmong(decisions.filter((one) => one !== NOT_EXPOSED))
    if (decision === undefined && !mayRead) return asFailure(notRelayed(principal))
    if (named === undefined) return fail('entity_not_found', 'no agent or service has this address')
    if (decision === undefined && entities.length > 0)
      return fail('not_found', `${named.id} is not exposed; start it with rollcall run --expose PORT`)
    const { isOfService, name } = named
    const called = { name, developerId: entities[0]?.record.developerId }
    if (decision?.ok === false) {
      // Who may not read learns of a service only from a rule that stops what it could otherwise use.
      const isHidden = !mayRead && (decision.reason === 'not_allowed' || decision.reason === 'not_selected')
      return { ...asFailure(isHidden ? notRelayed(principal) : decision), called, refusal: decision.reason }
    }
    const reached = 'handle' in target && entities.length > 0 && lookUpService(registry, target).found
    if (reached && !reached.ok) return { ...reached, called, refusal: 'not_allowed' }
    const allowed = entities.filter((_, at) => decisions[at]?.ok)
    // The tunnel of an instance that was taken out of routing may still be open.
    const connected = allowed.filter(
      ({ id, inactiveReason }) => directory.nodeOf(id) !== undefined && inactiveReason !== 'revoked',
    )
    let chosen = connected[0]
    if (isOfService && pinned !== undefined) {
      chosen = allowed.find(({ id }) => id.endsWith(pinned))
      // MCP clients start a new session after a 404.
      if (chosen === undefined || (!isRouted(chosen) && !connected.includes(chosen)))
        return { ...fail('not_found', 'the instance that held this MCP session is gone; start a new session'), called }
      if (choice.isWorthLeaving(principal, chosen, connected))
        return {
          ...fail('not_found', 'requests fail at the instance of this MCP session; start a new session'),
          called,
        }
    } else if (isOfService) chosen = choice.choose(principal, entered?.address ?? '', connected)
    const id = chosen?.id ?? named.id
    const lastBeatMs = chosen === undefined ? newestBeatOf(allowed) : chosen.lastBeatMs
    const scope = chosen && policyAt(registry, chosen).scope
    const party = chosen && partyOf(registry, principal, chosen)
    return {
      ok: true,
      value: { id, name, isOfService, node: chosen && directory.nodeOf(id), lastBeatMs, scope, party },
      called,
      endLine: chosen && ((outcome) => choice.onEnd(principal, chosen, outcome)),
    }
  }

/** Details would tell a stranger an agent that refuses it from one that does not exist. */
const asFailure = ({ code, message }: Failure): Failure => fail(code, message)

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
