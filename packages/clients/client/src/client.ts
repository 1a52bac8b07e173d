/**
 * Client for the HTTP API of a registry. Calls fail over to the next node. Every failure is a `RollcallError`.
 *
 * @example
 * const client = new RollcallClient({ registries: ['http://127.0.0.1:8081'], signer })
 * const { entity_id } = await client.register({ name: 'weather', entity_url: 'http://127.0.0.1:5000' })
 * for await (const hit of client.searchAll({ query: 'forecast' })) console.log(hit.name, hit.status)
 */

import type {
  ApprovalJson,
  ApprovedJson,
  ConnectingJson,
  ConnectionJson,
  ConnectionListJson,
  DiagnosisJson,
  RestartJson,
  RevokedJson,
  RuleOutcomeJson,
  RulesAppliedJson,
  ServiceRulesJson,
  UnroutedJson,
  WantedRulesJson,
} from '@rollcall/answers'
import {
  base64,
  type DeveloperProof,
  developerIdOfProof,
  type EntityType,
  entityIdOf,
  formatKey,
  formatSignature,
  type JsonObject,
  LIMITS,
  type OperationKind,
  type OperationSigner,
  objectAt,
  type ProviderAnswer,
  type Signer,
  signKeyProof,
  TASK_ENDS_PATH,
  type TaskEnd,
  taskEndsBytes,
} from '@rollcall/protocol'
import {
  type Cluster,
  type ClusterHealth,
  clusterOf,
  differingFields,
  type Entity,
  type EntityFields,
  entityOf,
  type SearchHit,
  type SearchPage,
  searchPageOf,
  type TransitionEvent,
} from './answers.ts'
import { CallClient, type CallClientOptions } from './calls/call-client.ts'
import { splitBody } from './contents.ts'
import { RollcallError } from './errors.ts'
import { isDenial } from './http/denial.ts'
import type { Answer, Request } from './http/exchange.ts'
import type { Outcome } from './http/failover.ts'
import { namePath } from './names.ts'
import { type LookupOptions, lookupQuery, type SearchQuery, searchPages, searchPath } from './search.ts'
import type { RuleChange } from './services.ts'
import {
  type InstancesQuery,
  type ServiceDetail,
  type ServicePage,
  type ServicesQuery,
  serviceDetailOf,
  servicePageOf,
  servicePath,
  servicesPath,
} from './services.ts'
import { signedOperation } from './signed.ts'
import type { TeamService } from './team.ts'
import { type WatchOptions, watchEvents } from './watch.ts'

export interface ClientOptions extends CallClientOptions {
  /** Key of the entity or developer that signs writes. At a private registry, it reads what it owns without a token. */
  readonly signer?: Signer
}

export interface CallOptions {
  readonly signal?: AbortSignal
}

export interface TokenOptions extends CallOptions {
  /** Token for this call instead of the client's, for nodes whose `registration.policy` is `token`. */
  readonly adminToken?: string
}

export interface RegisterOptions extends TokenOptions {
  /** Default `agent`. The id depends on it (I1). */
  readonly type?: EntityType
  /** Proof that the key belongs to a developer, from `developerProof` of @rollcall/identity. */
  readonly developerProof?: DeveloperProof
  /** Makes the entity an instance of a service. From `instanceKey` of @rollcall/client/node. */
  readonly serviceProof?: JsonObject
  /** Creates the service of `serviceProof` if it is missing. From `Team.join`, for `startEntity`. */
  readonly teamService?: TeamService
}

export interface WriteOptions extends CallOptions {
  /** Owner of the signing key: the entity (default), or the developer whose proof the record has. */
  readonly by?: OperationSigner
}

export interface DeveloperOperationInit {
  readonly method: 'POST' | 'PUT' | 'DELETE'
  /** Escaped path from the root of the registry. */
  readonly path: string
  readonly kind: OperationKind
  readonly body: JsonObject
}

/** Result of `ensure`. */
export type Ensured = 'registered' | 'updated' | 'unchanged'

export class RollcallClient extends CallClient {
  readonly #failover = this.io.failover
  readonly #clock = this.io.clock
  readonly #random = this.io.random
  readonly #signer: Signer | undefined

  /** @throws RangeError if `registries` is empty or contains an invalid URL. */
  constructor(options: ClientOptions) {
    super(options)
    this.#signer = options.signer
  }

  /** Registry that the next call tries first. */
  get registry(): string {
    return this.#failover.current
  }

  /**
   * Registers the entity of this client's key. The registration is durable when the promise resolves. If the answer of
   * an earlier node was lost, an existing record with the same fields counts as success. @throws RollcallError
   * `already_registered`, `validation_failed`, `conflict_duplicate_name`, …
   */
  async register(fields: EntityFields, options: RegisterOptions = {}): Promise<Entity> {
    const { publicKey } = this.#requireSigner()
    const type = options.type ?? 'agent'
    const id = entityIdOf(type, publicKey)
    const { developerProof: proof, serviceProof, adminToken, signal } = options
    const body: JsonObject = {
      ...fields,
      entity_id: id,
      entity_type: type,
      public_key: formatKey(publicKey),
      ...(serviceProof === undefined ? {} : { service_proof: serviceProof }),
      ...(proof === undefined ? {} : { developer_id: developerIdOfProof(proof), developer_proof: proofJson(proof) }),
    }
    const outcome = await this.#failover.request({
      method: 'POST',
      path: '/v1/entities',
      ...this.#recordOperation('register', body),
      signal,
      ...(adminToken === undefined ? {} : { adminToken }),
    })
    return this.#written(id, fields, outcome, options)
  }

  /**
   * Creates or updates the record of this client's key. Registers the entity if it is missing or deregistered.
   * Otherwise sends only the changed fields, if any. Intended for every start of a program. @throws RollcallError like
   * `register` and `update`.
   */
  async ensure(
    fields: EntityFields,
    options: RegisterOptions = {},
  ): Promise<{ readonly outcome: Ensured; readonly entity: Entity }> {
    const id = entityIdOf(options.type ?? 'agent', this.#requireSigner().publicKey)
    let held = await this.#held(id, options)
    if (held === undefined) {
      try {
        return { outcome: 'registered', entity: await this.register(fields, options) }
      } catch (error) {
        // Another process registered the same key in the meantime. Update its record.
        if (!(error instanceof RollcallError) || error.code !== 'already_registered') throw error
        held = await this.get(id, { ...pick(options), consistency: 'local' })
      }
    }
    const changed = differingFields(held, fields)
    if (Object.keys(changed).length === 0) return { outcome: 'unchanged', entity: held }
    return { outcome: 'updated', entity: await this.update(id, changed, pick(options)) }
  }

  /** Sets the given fields. Null removes an optional field. The update is durable when the promise resolves. */
  async update(id: string, fields: EntityFields, options: WriteOptions = {}): Promise<Entity> {
    const signed = this.#recordOperation('update', { ...fields, entity_id: id }, options.by)
    const outcome = await this.#failover.request({
      method: 'PUT',
      path: entityPath(id),
      ...signed,
      signal: options.signal,
    })
    return this.#written(id, fields, outcome, options)
  }

  /**
   * Deregisters the entity. The deregistration is durable when the promise resolves. Also succeeds if an earlier
   * attempt whose answer was lost deregistered it.
   */
  async deregister(id: string, options: WriteOptions = {}): Promise<void> {
    const body = this.#operation('deregister', { entity_id: id }, options.by)
    const outcome = await this.#failover.request({
      method: 'DELETE',
      path: entityPath(id),
      body,
      signal: options.signal,
    })
    if (outcome.ok || (outcome.inDoubt && outcome.error.code === 'entity_deregistered')) return
    throw outcome.error
  }

  /**
   * Fetches an entity. By default the node asks the home node for the newest heartbeat; `local` returns its own view.
   * `federated` also looks in the linked registries, and `registry` only in the link of this name.
   * @throws RollcallError `entity_not_found`, or `entity_deregistered` with the time in its details.
   */
  async get(id: string, options: CallOptions & LookupOptions = {}): Promise<Entity> {
    const query = lookupQuery(options)
    return entityOf(await this.#read(entityPath(id) + query, options))
  }

  /** Fetches one page of hits, best first. */
  async search(query: SearchQuery = {}, options: CallOptions = {}): Promise<SearchPage> {
    return searchPageOf(await this.#read(searchPath(query), options))
  }

  /** Iterates over all hits and fetches pages on demand. Returns each entity once. */
  searchAll(query: SearchQuery = {}, options: CallOptions = {}): AsyncGenerator<SearchHit> {
    return searchPages(query, (page) => this.search(page, options))
  }

  /** Fetches one page of services, in the order of their names. */
  async services(query: ServicesQuery = {}, options: CallOptions = {}): Promise<ServicePage> {
    return servicePageOf(await this.#read(servicesPath(query), options))
  }

  /** Fetches a service by name, `handle/name` or id, with its instances. @throws RollcallError `service_not_found` */
  async service(service: string, query: InstancesQuery = {}, options: CallOptions = {}): Promise<ServiceDetail> {
    return serviceDetailOf(await this.#read(servicePath(service, query), options))
  }

  /** Lists the nodes of the cluster from the view of one node, and reports if they have converged (S3). */
  async cluster(options: CallOptions = {}): Promise<Cluster & ClusterHealth> {
    return clusterOf(await this.#read('/v1/cluster', options))
  }

  /** Asks a node to verify its own audit chain (A1). Slow for long chains. */
  async auditReport(options: CallOptions = {}): Promise<JsonObject> {
    return (await this.#read('/v1/audit/verify', options)).body
  }

  /** Fetches one page of audit links, oldest first. `next_after` is set if more follow. */
  async auditLinks(
    page: { readonly after: number; readonly limit: number },
    options: CallOptions = {},
  ): Promise<JsonObject> {
    return (await this.#read(`/v1/audit?after=${page.after}&limit=${page.limit}`, options)).body
  }

  /** Sends any other GET request of the API. */
  async read(path: string, options: CallOptions = {}): Promise<JsonObject> {
    return (await this.#read(path, options)).body
  }

  /** Sends a signed developer operation, created by `DeveloperClient`. It is durable when the promise resolves. */
  async developerOperation(operation: DeveloperOperationInit, options: TokenOptions = {}): Promise<JsonObject> {
    const { method, path, kind, body: content } = operation
    const { adminToken, signal } = options
    const body = this.#operation(kind, content, 'developer')
    return this.#send({ method, path, body, signal, ...(adminToken === undefined ? {} : { adminToken }) })
  }

  /**
   * Fetches a developer: its registered data, or the data in the proofs of its entities. @throws RollcallError
   * `developer_not_found`
   */
  developer(id: string, options: CallOptions = {}): Promise<JsonObject> {
    return this.read(`/v1/developers/${encodeURIComponent(id)}`, options)
  }

  /** Resolves a full name to an entity. @throws RollcallError `not_found` */
  resolve(of: { readonly handle: string; readonly name: string }, options: CallOptions = {}): Promise<JsonObject> {
    return this.read(namePath('resolve', of), options)
  }

  /** Fetches the description of a node. */
  async info(options: CallOptions = {}): Promise<JsonObject> {
    return (await this.#read('/v1/info', options)).body
  }

  /** Drains a node: it moves its sessions to other nodes and rejects writes. Configure only the registry to drain. */
  drain(adminToken: string, options: CallOptions = {}): Promise<JsonObject> {
    return this.#send({ method: 'POST', path: '/v1/admin/drain', adminToken, ...options })
  }

  /** Reverts `drain`. */
  undoDrain(adminToken: string, options: CallOptions = {}): Promise<JsonObject> {
    return this.#send({ method: 'DELETE', path: '/v1/admin/drain', adminToken, ...options })
  }

  /** Removes a dead node from the list of the node that answers. */
  forgetNode(nodeId: string, adminToken: string, options: CallOptions = {}): Promise<JsonObject> {
    const path = `/v1/cluster/nodes/${encodeURIComponent(nodeId)}`
    return this.#send({ method: 'DELETE', path, adminToken, ...options })
  }

  /** Makes the node that answers send a test message to one receiver of alerts, or to all. */
  testAlerts(receiver: string | undefined, adminToken: string, options: CallOptions = {}): Promise<JsonObject> {
    const path = `/v1/alerts/test?receiver=${encodeURIComponent(receiver ?? '')}`
    // The node waits this long for a receiver that hangs.
    return this.#send({ method: 'POST', path, adminToken, waitMs: 4_000, ...options })
  }

  /** Mutes the alerts of a service on all nodes. */
  muteAlerts(
    serviceId: string,
    mute: { readonly seconds: number; readonly reason?: string },
    adminToken: string,
  ): Promise<JsonObject> {
    return this.#send({
      method: 'PUT',
      path: `/v1/alerts/mutes/${encodeURIComponent(serviceId)}`,
      body: JSON.stringify(mute),
      adminToken,
    })
  }

  unmuteAlerts(serviceId: string, adminToken: string, options: CallOptions = {}): Promise<JsonObject> {
    return this.#send({
      method: 'DELETE',
      path: `/v1/alerts/mutes/${encodeURIComponent(serviceId)}`,
      adminToken,
      ...options,
    })
  }

  /** Takes the token of the service's team or of an admin. Returns the rules that the service has afterwards. */
  changeRules(change: RuleChange, token: string): Promise<RuleOutcomeJson & ServiceRulesJson> {
    return this.#change('POST', '/v1/rules', change, token)
  }

  /** Compares the rules of admins with a list, and makes them equal unless `check` is set. Needs an admin or the cluster key. */
  async applyRules(wanted: WantedRulesJson): Promise<RulesAppliedJson> {
    const request = { body: JSON.stringify(wanted), hasContents: true }
    return (await this.#send({ method: 'PUT', path: '/v1/rules/admins', ...request })) as unknown as RulesAppliedJson
  }

  /** Ends the sessions and processes of a callable service after their running calls. Needs a token of its team or an admin. */
  async restartService(service: string, token: string): Promise<RestartJson> {
    // The node waits this long for the watchers.
    const request = { body: JSON.stringify({ service }), adminToken: token, waitMs: 13_000 }
    return (await this.#send({ method: 'POST', path: '/v1/calls/restart', ...request })) as unknown as RestartJson
  }

  /** Approves exactly these definitions, as `/v1/approvals` has shown them. */
  approve(service: string, fingerprints: readonly string[], adminToken: string): Promise<ApprovalJson> {
    return this.#change('POST', '/v1/approvals', { service, fingerprints }, adminToken)
  }

  /** Turning approval on also approves the definitions that run now. */
  requireApproval(required: boolean, adminToken?: string): Promise<ApprovedJson> {
    return this.#change('PUT', '/v1/approvals/required', { required }, adminToken)
  }

  /** Refuses the existing logins of a person. @param subject `ISSUER#SUB` */
  endLogins(subject: string, adminToken: string): Promise<RuleOutcomeJson> {
    return this.#change('POST', '/v1/login/refusals', { subject }, adminToken)
  }

  /** Revokes a token of the cluster without the cluster key. @param token that token itself, or one of an admin. */
  async revokeToken(id: string, token?: string): Promise<RevokedJson> {
    const request = { body: JSON.stringify({ id }), ...(token && { adminToken: token }), waitMs: LOGS_WAIT_MS }
    return (await this.#send({ method: 'POST', path: '/v1/cluster/revocations', ...request })) as RevokedJson
  }

  /** Creates a token that the key of its parent has signed. */
  async addChildToken(child: Uint8Array, parentToken: string): Promise<RuleOutcomeJson> {
    const request = { body: JSON.stringify({ child: base64(child) }), adminToken: parentToken, waitMs: 2_000 }
    return (await this.#send({ method: 'POST', path: '/v1/cluster/tokens', ...request })) as RuleOutcomeJson
  }

  /** Takes up to 500 instances of a revoked token out of routing. Needs an admin. */
  async unrouteInstances(tokenId: string, adminToken: string): Promise<UnroutedJson> {
    const request = { body: JSON.stringify({ id: tokenId }), adminToken, waitMs: LOGS_WAIT_MS }
    return (await this.#send({ method: 'POST', path: '/v1/cluster/revocations/instances', ...request })) as UnroutedJson
  }

  /** Lists the services that ask for a login or a key, or only this one, and whether the caller has connected them. */
  async connections(service = ''): Promise<ConnectionListJson> {
    return (await this.read(`/v1/connections?${new URLSearchParams({ service })}`)) as unknown as ConnectionListJson
  }

  /** Gives a key to the watcher of a service, or without one begins a login, which `finishConnection` completes. */
  addConnection(asked: {
    readonly service: string
    readonly instance?: string
    readonly key?: string
    readonly also?: boolean
  }): Promise<ConnectingJson> {
    return this.#change('POST', '/v1/connections', asked)
  }

  /** Takes the parameters with which the provider has sent the browser back. */
  finishConnection(
    answer: Partial<ProviderAnswer> & { readonly error_description?: string; readonly also?: boolean },
  ): Promise<ConnectionJson> {
    return this.#change('POST', '/v1/connections/callback', answer)
  }

  /** Lets the watchers of a service try its address and its login. It needs a token of its team or of an admin. */
  diagnoseService(service: string): Promise<DiagnosisJson> {
    return this.#change('POST', '/v1/calls/diagnosis', { service })
  }

  async endConnection(service: string): Promise<ConnectionJson> {
    const path = `/v1/connections?${new URLSearchParams({ service })}`
    return (await this.#send({ method: 'DELETE', path })) as unknown as ConnectionJson
  }

  /** For watchers. Returns, by subject, when the token or the logins of these callers were ended. */
  async endedCallers(callers: readonly string[], options: CallOptions = {}): Promise<JsonObject> {
    const body = JSON.stringify({ callers })
    return objectAt(await this.#send({ method: 'POST', path: '/v1/connections/ended', body, ...options }), 'ended')
  }

  /** For watchers. The signer is that of the instance. A node of 0.6.0 lacks the route, so the others are tried too. */
  async reportTaskEnds(instance: string, reported: readonly TaskEnd[]): Promise<void> {
    const ends = JSON.stringify(reported)
    const signature = formatSignature(this.#requireSigner().sign(taskEndsBytes(instance, ends)))
    const body = JSON.stringify({ instance, ends, signature })
    await this.#send({ method: 'POST', path: TASK_ENDS_PATH, body, isNewRoute: true })
  }

  async #change<T>(method: 'POST' | 'PUT', path: string, body: object, adminToken?: string): Promise<T> {
    return (await this.#send({
      method,
      path,
      body: JSON.stringify(body),
      ...(adminToken !== undefined && { adminToken }),
    })) as T
  }

  /** Sends an operator decision, signed with the cluster key, to any node. */
  async decide(decision: Uint8Array, options: CallOptions = {}): Promise<JsonObject> {
    const body = JSON.stringify({ decision: base64(decision) })
    // The node waits this long for its peers. Only a policy can exceed the usual limit of a body.
    const request = { body, waitMs: 2_000, hasContents: body.length > LIMITS.bodyBytesMax }
    return this.#send({ method: 'POST', path: '/v1/cluster/decisions', ...request, ...options })
  }

  /**
   * Iterates over status changes as they happen. After a connection loss it resumes after the last event, if necessary
   * at the next node. An event of type `gap` marks possibly missing events. Ends only with the loop or the signal.
   *
   * The next request tries the node that sent the event first, because others may not know the change yet.
   */
  watch(options: WatchOptions = {}): AsyncGenerator<TransitionEvent> {
    const onEvent = (registry: string): void => this.#failover.prefer(registry)
    return watchEvents({ ...this.io, onEvent }, this.#failover.registries, options)
  }

  async #send(request: Request): Promise<JsonObject> {
    const outcome = await this.#failover.request(request)
    if (outcome.ok) return outcome.answer.body
    throw outcome.error
  }

  async #read(path: string, options: CallOptions): Promise<Answer> {
    const request = { method: 'GET', path, signal: options.signal } as const
    let outcome = await this.#failover.request(request)
    // Only after a denial, because most reads need no signature.
    if (!outcome.ok && this.#signer !== undefined && isDenial(outcome.error))
      outcome = await this.#failover.request({ ...request, keyProof: signKeyProof(this.#signer, this.#clock.wallMs()) })
    if (outcome.ok) return outcome.answer
    throw outcome.error
  }

  /** Returns the current record, or undefined if there is none. */
  async #held(id: string, options: CallOptions): Promise<Entity | undefined> {
    try {
      return await this.get(id, { ...pick(options), consistency: 'local' })
    } catch (error) {
      const absent = error instanceof RollcallError && ABSENT.has(error.code)
      if (absent) return undefined
      throw error
    }
  }

  /**
   * Returns the entity after a write. If the write may already have run, compares the record before reporting the
   * error.
   */
  async #written(id: string, fields: EntityFields, outcome: Outcome, options: CallOptions): Promise<Entity> {
    if (outcome.ok) return entityOf(outcome.answer)
    if (!outcome.inDoubt || !mayBeOwnWrite(outcome.error)) throw outcome.error
    const entity = await this.get(id, { ...options, consistency: 'local' })
    if (Object.keys(differingFields(entity, fields)).length > 0) throw outcome.error
    return entity
  }

  #recordOperation(
    kind: OperationKind,
    fields: JsonObject,
    by?: OperationSigner,
  ): { body: string; hasContents: boolean } {
    const { body, contents } = splitBody(fields)
    return { body: this.#operation(kind, body, by, contents), hasContents: contents.length > 0 }
  }

  #operation(
    kind: OperationKind,
    body: JsonObject,
    by: OperationSigner = 'entity',
    contents: readonly string[] = [],
  ): string {
    const signer = this.#requireSigner()
    return signedOperation({
      kind,
      body,
      contents,
      signer,
      by,
      issuedAtMs: this.#clock.wallMs(),
      nonce: this.#random.bytes(16),
    })
  }

  #requireSigner(): Signer {
    if (this.#signer === undefined) throw new Error('writes require the `signer` option')
    return this.#signer
  }
}

/** Extracts the options that all calls share. */
const pick = ({ signal }: CallOptions): CallOptions => (signal === undefined ? {} : { signal })

/** A node waits this long for the audit logs of the others, and then for their confirmation. */
const LOGS_WAIT_MS = 14_000

const ABSENT: ReadonlySet<string> = new Set(['entity_not_found', 'entity_deregistered'])

const mayBeOwnWrite = ({ code }: RollcallError): boolean => code === 'already_registered' || code === 'stale_write'

const entityPath = (id: string): string => `/v1/entities/${encodeURIComponent(id)}`

/** Converts the proof to JSON (zynd-wire S12). */
const proofJson = (proof: DeveloperProof): JsonObject => ({
  developer_public_key: formatKey(proof.publicKey),
  entity_index: proof.entityIndex,
  developer_signature: formatSignature(proof.signature),
})
