/** Passes the steps of a login to the watchers of a service. The node keeps nothing of them, so each step can come to another (R15). */

import {
  decide,
  isOfBystander,
  isOffered,
  isOfOtherWatcher,
  lookUpService,
  policyAt,
  USE,
  type Viewer,
} from '@rollcall/access'
import type { ConnectingJson, ConnectionJson } from '@rollcall/answers'
import {
  type CatalogService,
  type EntityView,
  isRouted,
  membershipsOf,
  type Principal,
  type RequestContext,
  titleOf,
} from '@rollcall/core'
import {
  CLUSTER_TOKEN_PREFIX,
  compareText,
  type Failure,
  fail,
  type JsonObject,
  LOGIN_PATH,
  LOGIN_STATES,
  type LoginStep,
  ok,
  type ProviderAnswer,
  quoteText,
  type Result,
} from '@rollcall/protocol'
import type { CallsHost } from '../host.ts'
import { callerFields, logoutMsOf } from '../logins/ended.ts'
import { asksForLogin, loginLinkOf, redirectUriOf, watcherNameOf } from '../logins/links.ts'
import { type Account, isPersonal, isReplacedAt, noteHolder } from '../logins/replaced.ts'
import type { Dispatcher } from '../sending/dispatch.ts'
import type { OfferedServices } from '../services/offered-services.ts'
import { byRankFor } from '../services/route-call.ts'

/** What one instance has said. */
interface Seen {
  readonly entity: EntityView
  /** Undefined if its watcher has not answered. */
  readonly told: JsonObject | undefined
}

interface Wanted {
  readonly service: string
  /** The one that the person was shown. Empty leaves the choice to the node. */
  readonly instance: string
  /** Empty begins a login by OAuth. */
  readonly key: string
  readonly also: boolean
}

/** A watcher that hangs must not hold up the list. The other steps wait for a provider. */
const SHOW_MS = 5_000
const STEP_MS = 60_000
const SERVICES_AT_ONCE = 32

const NOT_BEGUN = fail(
  'not_found',
  'this answer belongs to no login that has begun at a service of this cluster; begin again',
)

const OWN_TOKEN = fail(
  'validation_failed',
  'this is a token of rollcall, which no server may get; enter the key that the service itself has given you',
)

const holds = ({ told }: Seen): boolean => told !== undefined && told.state !== 'none'

export class Connections {
  readonly #host: CallsHost
  readonly #dispatcher: Dispatcher
  readonly #offers: OfferedServices

  constructor(host: CallsHost, dispatcher: Dispatcher, offers: OfferedServices) {
    this.#host = host
    this.#dispatcher = dispatcher
    this.#offers = offers
  }

  /** Has the services that the caller may connect, and those at which it still has a credential. */
  async list(caller: Principal): Promise<readonly ConnectionJson[]> {
    const waiting = this.#offers.all().filter(({ entities }) => entities.some(asksForLogin))
    const all: ConnectionJson[] = []
    const work = async (): Promise<void> => {
      for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
        const seen = await this.#askAll(caller, next.service, 'show')
        if (this.#concerns(caller, seen)) all.push(this.#json(caller, next.service, seen))
      }
    }
    await Promise.all(Array.from({ length: SERVICES_AT_ONCE }, work))
    return all.sort((one, other) => compareText(one.service, other.service))
  }

  async show(viewer: Viewer, name: string): Promise<Result<ConnectionJson>> {
    const found = await this.#find(viewer, name)
    return found.ok ? ok(this.#json(viewer.caller, found.value.service, found.value.seen)) : found
  }

  async connect(
    viewer: Viewer,
    { service: name, instance, key, also }: Wanted,
    context: RequestContext,
  ): Promise<Result<ConnectingJson>> {
    const { caller } = viewer
    if (key.split(/[\s"'`“‘:=]/).some((word) => word.startsWith(CLUSTER_TOKEN_PREFIX))) return OWN_TOKEN
    const found = await this.#find(viewer, name)
    if (!found.ok) return found
    const { service, seen } = found.value
    const chosen = instance === '' ? this.#chosen(caller, seen) : seen.find(({ entity }) => entity.id === instance)
    if (chosen === undefined)
      return fail('not_found', `${titleOf(service)} no longer has this instance; nothing was connected`)
    const step: LoginStep =
      key === '' ? { step: 'begin', redirectUri: redirectUriOf(this.#host) } : { step: 'key', key }
    const told = await this.#change(caller, service, chosen.entity, step)
    if (!told.ok) return told
    const { authorization_url: url } = told.value
    if (key !== '') return this.#replaceOthers({ caller, service }, { ...chosen, told: told.value }, also, context)
    // The dashboard sends the browser there, and must not run a script that a watcher has written.
    if (typeof url !== 'string' || !/^https?:\/\//.test(url))
      return fail('agent_error', 'its watcher names no page for the login')
    return ok({ ...this.#json(caller, service, [chosen]), authorization_url: url })
  }

  /** The state names the instance at which the login has begun. */
  async finish(
    caller: Principal,
    answer: ProviderAnswer,
    also: boolean,
    context: RequestContext,
  ): Promise<Result<ConnectionJson>> {
    const digits = /^([0-9a-f]{32})\./.exec(answer.state)?.[1]
    for (const { service, entities } of digits === undefined ? [] : this.#offers.all()) {
      const entity = entities.find((one) => one.id.endsWith(digits ?? '') && asksForLogin(one))
      if (entity === undefined) continue
      const told = await this.#change(caller, service, entity, { step: 'finish', ...answer })
      return told.ok ? this.#replaceOthers({ caller, service }, { entity, told: told.value }, also, context) : told
    }
    return NOT_BEGUN
  }

  /** Deletes the caller's credential at every watcher that answers, and keeps calls away from the others. */
  async end(viewer: Viewer, name: string, context: RequestContext): Promise<Result<ConnectionJson>> {
    const { caller } = viewer
    const found = await this.#find(viewer, name)
    if (!found.ok) return found
    const { service, seen } = found.value
    if (seen.every(({ entity }) => isShared(entity) && !isMember(caller, entity))) return onlyMembers(service)
    const after = await this.#askAll(caller, service, 'end')
    const connection = this.#json(caller, service, after)
    if (connection.state === 'unknown')
      return fail('agent_offline', `no watcher of ${titleOf(service)} answers, so nothing was deleted`)
    if (!after.some(({ entity }) => isPersonal(entity))) return ok(connection)
    return (await noteHolder(this.#host, { caller, service }, [], context)) ?? ok(connection)
  }

  /** A person has one account at a service, so a new one ends those at the other instances, unless they ask to keep those. */
  async #replaceOthers(
    account: Account,
    connected: Seen,
    also: boolean,
    context: RequestContext,
  ): Promise<Result<ConnectionJson>> {
    const [{ caller, service }, { entity }] = [account, connected]
    if (isPersonal(entity)) {
      const mayHold = (one: Seen): boolean =>
        one.told === undefined ? !isReplacedAt(this.#host.registry, account, one.entity) : holds(one)
      const kept = also ? (await this.#askAll(caller, service, 'show')).filter(mayHold) : []
      const holders = [...new Set([entity.id, ...kept.map((one) => one.entity.id)])]
      const failure = await noteHolder(this.#host, account, holders, context)
      if (failure !== undefined) return failure
      await this.#askAll(caller, service, 'end', (one) => !holders.includes(one.id) && isPersonal(one))
    }
    return ok(this.#json(caller, service, [connected]))
  }

  /** A caller who may not read learns nothing of a service that does not concern it. */
  async #find(
    { caller, sees }: Viewer,
    name: string,
  ): Promise<Result<{ service: CatalogService; seen: readonly Seen[] }>> {
    const { registry } = this.#host
    const { found } = lookUpService(registry, name)
    const seen = found.ok ? await this.#askAll(caller, found.value, 'show') : []
    if (sees === 'usable' && !this.#concerns(caller, seen))
      return fail(
        'service_not_found',
        `no service that you may use has the name ${quoteText(name)} and asks for a login`,
      )
    if (!found.ok) return found
    if (seen.length > 0) return ok({ service: found.value, seen })
    return fail('validation_failed', `${titleOf(found.value)} asks for no login and no key`)
  }

  #concerns(caller: Principal, seen: readonly Seen[]): boolean {
    return seen.some(
      (one) => (holds(one) && !isShared(one.entity)) || this.#useDenial(caller, one.entity) === undefined,
    )
  }

  /** The team may connect even if it may not call, because the tools are read with its login. */
  #useDenial(caller: Principal, entity: EntityView): Failure | undefined {
    const { registry } = this.#host
    const decision = decide(registry, caller, entity, USE)
    if (decision.ok) return undefined
    if (!isMember(caller, entity) || isOfBystander(decision)) return decision
    return isOfOtherWatcher(registry, policyAt(registry, entity), entity) ? decision : undefined
  }

  #mayConnect(caller: Principal, entity: EntityView): boolean {
    return this.#useDenial(caller, entity) === undefined && (!isShared(entity) || isMember(caller, entity))
  }

  /** A person's credential is replaced where it is. Of a shared login, each watcher needs its own. */
  #chosen(caller: Principal, seen: readonly Seen[]): Seen | undefined {
    const answering = seen.filter(({ told }) => told !== undefined)
    const open = answering.filter(({ entity }) => this.#mayConnect(caller, entity))
    const running = open.some(({ entity }) => isRouted(entity)) ? open.filter(({ entity }) => isRouted(entity)) : open
    const isDue = (one: Seen): boolean => (isShared(one.entity) ? one.told?.state !== 'connected' : holds(one))
    return running.find(isDue) ?? running[0] ?? answering.find(holds) ?? answering[0] ?? seen[0]
  }

  #json(caller: Principal, service: CatalogService, seen: readonly Seen[]): ConnectionJson {
    const chosen = this.#chosen(caller, seen) as Seen
    const { entity } = chosen
    const { told } = [chosen, ...seen].find(holds) ?? chosen
    const { callable, observedBy: watcher } = entity.record.profile
    const { connected_at: at, connected_by: by } = told ?? {}
    const unreachable = seen.filter((one) => one.told === undefined).map((one) => watcherNameOf(one.entity))
    const holders = seen.filter(holds).map((one) => watcherNameOf(one.entity))
    const spare = seen.find(
      (one) =>
        one !== chosen && one.told?.state === 'none' && isRouted(one.entity) && this.#mayConnect(caller, one.entity),
    )?.entity
    return {
      service: titleOf(service),
      login: callable?.login ?? 'each',
      state: LOGIN_STATES.find((state) => state === told?.state) ?? 'unknown',
      may_connect: this.#mayConnect(caller, entity),
      instance: entity.id,
      ...(watcher && { watcher }),
      ...hostOf(entity),
      ...(holders.length > 0 && { held_at: holders }),
      ...(spare && { spare: { instance: spare.id, watcher: watcherNameOf(spare), ...hostOf(spare) } }),
      ...(callable?.login_hint && { hint: callable.login_hint }),
      ...(typeof at === 'string' && { connected_at: at }),
      ...(typeof by === 'string' && { connected_by: by }),
      unreachable: [...new Set(unreachable)],
      url: loginLinkOf(this.#host, service),
    }
  }

  /** Returns the instances in the order in which the caller's calls try them. */
  #askAll(
    caller: Principal,
    service: CatalogService,
    step: 'show' | 'end',
    isAsked = asksForLogin,
  ): Promise<readonly Seen[]> {
    const { registry } = this.#host
    const entities = registry.catalog.entities(service.id).filter((one) => isAsked(one) && isOffered(registry, one))
    const ranked = byRankFor(
      caller,
      entities.map((entity) => ({ entity })),
    )
    return Promise.all(
      ranked.map(async ({ entity }) => {
        const told = await this.#ask(caller, entity, { step }, SHOW_MS)
        if (!told.ok) return { entity, told: undefined }
        return { entity, told: isReplacedAt(registry, { caller, service }, entity) ? { state: 'none' } : told.value }
      }),
    )
  }

  async #change(
    caller: Principal,
    service: CatalogService,
    entity: EntityView,
    step: LoginStep,
  ): Promise<Result<JsonObject>> {
    const denial = this.#useDenial(caller, entity)
    // It does not name the service, of which this caller may be allowed to know nothing.
    if (denial !== undefined) return fail(denial.code, `you cannot connect this service: ${denial.message}`)
    if (!this.#mayConnect(caller, entity)) return onlyMembers(service)
    const told = await this.#ask(caller, entity, step, STEP_MS)
    if (told.ok) return told
    const hasBroken = ['agent_offline', 'call_interrupted', 'timeout'].includes(told.code)
    const why = hasBroken ? `the watcher ${watcherNameOf(entity)} does not answer` : told.message
    return fail(hasBroken ? 'agent_offline' : told.code, `cannot connect ${titleOf(service)}: ${why}`)
  }

  #ask(caller: Principal, entity: EntityView, step: LoginStep, limitMs: number): Promise<Result<JsonObject>> {
    const { registry } = this.#host
    const fields = { ...step, ...callerFields(registry, caller), endedAtMs: logoutMsOf(registry, caller.subject) }
    return this.#dispatcher.askWatcher(entity, LOGIN_PATH, fields, limitMs)
  }
}

const hostOf = ({
  record: {
    profile: { url },
  },
}: EntityView): { readonly host?: string } => (url && URL.canParse(url) ? { host: new URL(url).host } : {})

const isShared = ({ record }: EntityView): boolean => record.profile.callable?.login === 'shared'

const isMember = (caller: Principal, { record }: EntityView): boolean =>
  membershipsOf(caller).some((team) => team === record.developerId)

const onlyMembers = (service: CatalogService): Failure =>
  fail('forbidden', `all callers of ${titleOf(service)} share one login, which only a member of its team can change`)
