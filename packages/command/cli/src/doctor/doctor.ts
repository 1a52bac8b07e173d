/**
 * Runs all checks of `rollcall doctor` for one registry and, if known, one entity.
 *
 * A heartbeat replaces an older session of the same key (L8c). If the entity is already active, another process sends
 * its heartbeats, so the doctor sends none. It also sends none for the entity of another key. If the doctor's heartbeat
 * made the entity active, it sends a goodbye at the end.
 */

import {
  type ClusterNode,
  type Entity,
  proxyFor,
  RollcallError,
  type SessionEntity,
  sessionEntity,
} from '@rollcall/client'
import type { ClusterStatus } from '@rollcall/cluster'
import { allEntities, type Connection } from '@rollcall/connection'
import { type KeyPair, nativeSigner } from '@rollcall/identity/node'
import { type EntityId, entityIdOf, entityTypeOf, withOpenUrls } from '@rollcall/protocol'
import { healthIn, rulesOf, useSentence } from '@rollcall/services'
import { type Check, type Finding, passed, skipped } from './checks.ts'
import { checkCluster, LIVENESS_WARNINGS, withMissing, withWarnings } from './cluster.ts'
import { checkCalls, checkInstances, checkKey, checkSecondNode, checkStatus, ofError } from './entity.ts'
import { checkBeat, checkHello } from './heartbeat.ts'
import { checkClock, checkHealth, type DateHeader } from './http.ts'
import { checkPublishedKeys } from './published-keys.ts'
import { checkCertificate, checkName, checkPort, endpointOf } from './reach.ts'
import { lastRejection, type Rejection } from './rejection.ts'
import type { Session } from './session.ts'
import { checkUpgrade } from './upgrade.ts'
import { wayOfCalls } from './way-of-calls.ts'

const REJECTION_TIMEOUT_MS = 2_000
/** Nodes learn that they agree with the next status, which takes up to 5 s. */
const CONVERGENCE_TIMEOUT_MS = 10_000
const POLL_MS = 200

export interface Target {
  readonly registry: string
  readonly id: EntityId | undefined
  /** Why `id` is undefined. */
  readonly noEntity: string
  readonly key: KeyPair | undefined
  readonly keyPath: string
  /** Send a heartbeat even if the entity is already active. */
  readonly takeOver: boolean
}

export class Doctor {
  readonly #connection: Connection
  readonly #target: Target
  #date: DateHeader | undefined
  #session: Session | undefined
  #entity: Entity | undefined
  /** The id of its service, if the entity is offered for calls. */
  #callable: string | undefined
  #rejection: Rejection | undefined
  /** Set once a heartbeat of the doctor made the entity active. */
  #activated: SessionEntity | undefined

  constructor(connection: Connection, target: Target) {
    this.#connection = connection
    this.#target = target
  }

  checks(): readonly Check[] {
    // Only the proxy may be able to resolve and reach the registry.
    const endpoint = endpointOf(proxyFor(this.#target.registry)?.origin ?? this.#target.registry)
    return [
      { name: 'dns', requires: [], run: () => checkName(endpoint) },
      { name: 'tcp', requires: ['dns'], run: () => checkPort(endpoint) },
      { name: 'tls', requires: ['tcp'], run: () => checkCertificate(endpoint) },
      { name: 'http', requires: ['tls'], run: () => this.#http() },
      { name: 'clock', requires: ['tls'], run: () => this.#clock() },
      { name: 'websocket', requires: ['tls'], run: () => this.#upgrade() },
      { name: 'hello', requires: ['websocket'], run: () => this.#hello() },
      { name: 'beat', requires: ['hello'], run: async () => this.#explained(await this.#beat(), ['clock_differs']) },
      { name: 'record', requires: ['tls'], run: () => this.#record() },
      { name: 'status', requires: ['record'], run: () => this.#status() },
      { name: 'calls', requires: [], run: () => this.#calls() },
      {
        name: 'second_node',
        requires: ['status'],
        run: async () => this.#explained(await this.#secondNode(), LIVENESS_WARNINGS),
      },
      { name: 'instances', requires: ['record'], run: () => this.#instances() },
      { name: 'key', requires: ['record'], run: async () => this.#key() },
      { name: 'cluster', requires: ['http'], run: () => this.#health() },
      { name: 'secrets', requires: [], run: () => this.#secrets() },
      ...wayOfCalls(this.#connection, this.#target.registry, () => this.#callable),
    ]
  }

  /** The entity is active, and not only because of the heartbeat of the doctor. */
  get isHealthy(): boolean {
    return this.#entity !== undefined && healthIn(this.#entity).is === 'healthy' && this.#activated === undefined
  }

  /** Restores the status of the entity. Resolves with true if a goodbye was sent. */
  async leave(): Promise<boolean> {
    const activated = this.#activated
    const reply =
      activated === undefined ? undefined : await this.#session?.goodbye(activated, Math.floor(this.#nowMs()))
    this.#session?.end()
    return reply?.kind === 'ack'
  }

  readonly #nowMs = (): number => Date.now()

  async #http(): Promise<Finding> {
    const { finding, date } = await checkHealth(this.#target.registry, this.#nowMs)
    this.#date = date
    return finding
  }

  async #clock(): Promise<Finding> {
    const client = this.#connection.clientOf([this.#target.registry])
    return this.#explained(await checkClock(client, this.#date), ['clock_differs'])
  }

  async #upgrade(): Promise<Finding> {
    const { finding, session } = await checkUpgrade(this.#target.registry)
    this.#session = session
    return finding
  }

  async #hello(): Promise<Finding> {
    const { id } = this.#target
    if (id === undefined || this.#session === undefined) return skipped(this.#target.noEntity)
    return checkHello(this.#session, id)
  }

  async #beat(): Promise<Finding> {
    const { id, key, keyPath, takeOver } = this.#target
    if (id === undefined || this.#session === undefined) return skipped(this.#target.noEntity)
    if (key === undefined) return skipped(`no signing key at ${keyPath}`)
    const type = entityTypeOf(id)
    // The node would keep a heartbeat with a wrong signature as the last rejected one of the entity.
    if (entityIdOf(type, key.publicKey) !== id) return skipped(`${keyPath} is not the key of this instance`)
    const before = await this.#fetched(id)
    if (!takeOver && !(before instanceof RollcallError) && before.status === 'active') {
      return skipped(
        'the instance is running: a heartbeat from here would replace its session (force with --take-over)',
      )
    }
    // After a valid heartbeat, nodes no longer show why they rejected those of the agent.
    this.#rejection = await this.#lastRejection(id)
    const entity = sessionEntity(nativeSigner(key.seed), type)
    const finding = await checkBeat(this.#session, entity, this.#nowMs)
    if (finding.result === 'ok') this.#activated = entity
    return finding
  }

  async #record(): Promise<Finding> {
    const { id } = this.#target
    if (id === undefined) return skipped(this.#target.noEntity)
    const entity = await this.#fetched(id)
    if (entity instanceof RollcallError) return ofError(entity)
    this.#entity = entity
    // People paste this report into tickets.
    const url = withOpenUrls(entity).fields.entity_url
    return passed(`${entity.name ?? id} is registered${url ? ` with URL ${url}` : ''}`)
  }

  async #status(): Promise<Finding> {
    const entity = this.#known()
    if (entity.status === 'inactive') this.#rejection ??= await this.#lastRejection(entity.entity_id as EntityId)
    const finding = checkStatus(entity, this.#rejection)
    if (finding.result !== 'fail' || this.#rejection?.error === 'signature_invalid') return finding
    const cluster = await this.#cluster()
    if (cluster instanceof RollcallError) return finding
    return withMissing(withWarnings(finding, cluster, LIVENESS_WARNINGS), cluster)
  }

  async #calls(): Promise<Finding | undefined> {
    const entity = this.#entity
    if (!entity?.callable && !entity?.relay_url) return undefined
    try {
      const name = entity.service_id ?? `${entity.developer_id}/${entity.name}`
      const client = this.#connection.clientOf([this.#target.registry])
      const service = await client.service(String(name), { limit: 1 })
      if (entity.callable) this.#callable = service.service_id
      const rules = await rulesOf(client, service.service_id)
      return checkCalls(service, entity, rules, await useSentence(this.#connection, service))
    } catch (error) {
      if (error instanceof RollcallError) return unlessPrivate(error)
      throw error
    }
  }

  /** Looks at the service of the instance. Without an instance, it looks at the whole registry. */
  async #secrets(): Promise<Finding | undefined> {
    const entity = this.#entity
    const client = this.#connection.clientOf([this.#target.registry])
    try {
      if (entity === undefined) return await checkPublishedKeys(allEntities(client))
      const { instances } = await client.service(String(entity.service_id ?? entity.name))
      const isOwn = instances.some(({ entity_id: id }) => id === entity.entity_id)
      return await checkPublishedKeys([[entity], isOwn ? instances : []])
    } catch (error) {
      if (!(error instanceof RollcallError)) throw error
      if (entity !== undefined) return checkPublishedKeys([[entity]])
      // The other checks report a node that does not answer at all.
      return error.code === 'rate_limited' ? skipped(`cannot search the whole registry: ${error.message}`) : undefined
    }
  }

  async #secondNode(): Promise<Finding> {
    const nodes = await this.#nodes()
    if (nodes instanceof RollcallError) return unlessPrivate(nodes)
    const others = nodes.filter(({ self }) => self !== true)
    if (others.length === 0 && this.#connection.hasTokenOrLogin)
      return skipped('the token goes only to registries that you name: pass --registry for each of two nodes')
    return checkSecondNode(this.#known().entity_id as EntityId, others, (url) => this.#connection.clientOf([url]))
  }

  async #instances(): Promise<Finding> {
    const nodes = await this.#nodes()
    if (nodes instanceof RollcallError) return unlessPrivate(nodes)
    return checkInstances(this.#known().entity_id as EntityId, nodes, (url) => this.#connection.clientOf([url]))
  }

  async #lastRejection(id: EntityId): Promise<Rejection | undefined> {
    const nodes = await this.#nodes()
    if (nodes instanceof RollcallError) return undefined
    return lastRejection(id, nodes, (url) =>
      this.#connection.clientOf([url], undefined, { timeoutMs: REJECTION_TIMEOUT_MS }),
    )
  }

  async #health(): Promise<Finding> {
    const untilMs = performance.now() + CONVERGENCE_TIMEOUT_MS
    for (;;) {
      const cluster = await this.#cluster()
      if (cluster instanceof RollcallError) return unlessPrivate(cluster)
      if (cluster.converged || !cluster.whole || performance.now() > untilMs) return checkCluster(cluster)
      await new Promise((resolve) => setTimeout(resolve, POLL_MS))
    }
  }

  async #explained(finding: Finding, kinds: readonly string[]): Promise<Finding> {
    if (finding.result !== 'fail') return finding
    const cluster = await this.#cluster()
    return cluster instanceof RollcallError ? finding : withWarnings(finding, cluster, kinds)
  }

  /** Returns the nodes that can be queried. */
  async #nodes(): Promise<readonly ClusterNode[] | RollcallError> {
    const cluster = await this.#cluster()
    if (cluster instanceof RollcallError) return cluster
    const { token, registries } = this.#connection
    return cluster.nodes
      .map((node) => (node.self === true ? { ...node, url: this.#target.registry } : node))
      .filter(({ url, state }) => url !== '' && state !== 'dead')
      .filter(({ url }) => token === undefined || registries.urls.includes(url))
  }

  async #cluster(): Promise<ClusterStatus | RollcallError> {
    try {
      return await this.#connection.clientOf([this.#target.registry]).cluster()
    } catch (error) {
      if (error instanceof RollcallError) return error
      throw error
    }
  }

  #key(): Finding {
    const { key, keyPath } = this.#target
    return key === undefined ? skipped(`no key file at ${keyPath}`) : checkKey(this.#known(), key.publicKey, keyPath)
  }

  async #fetched(id: EntityId): Promise<Entity | RollcallError> {
    try {
      const { registry, key } = this.#target
      return await this.#connection.clientOf([registry], key && nativeSigner(key.seed)).get(id)
    } catch (error) {
      if (error instanceof RollcallError) return error
      throw error
    }
  }

  #known(): Entity {
    if (this.#entity === undefined) throw new Error('the record must be fetched first')
    return this.#entity
  }
}

/** An agent at a private registry needs no right to read. */
const unlessPrivate = (error: RollcallError): Finding =>
  error.details?.scope === undefined
    ? ofError(error)
    : skipped('the registry is private: this check needs a token with the scope search')
