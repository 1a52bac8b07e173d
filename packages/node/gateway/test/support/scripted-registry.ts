/**
 * Registry with scripted results, to test what the gateway passes to the port and returns to clients. `runtime` tests
 * the real registry, and the end-to-end tests cover both.
 */

import {
  type AuditChain,
  type AuditLink,
  type AuditReport,
  type Ban,
  type BeatAnswer,
  type BeatSource,
  type Cluster,
  type ClusterNodeView,
  ClusterTokens,
  type Developers,
  type DeveloperView,
  type Difference,
  type Entities,
  type EntityView,
  type Events,
  type Heartbeats,
  type History,
  type Names,
  type NodeView,
  type Period,
  type Registry,
  type RegistryEvent,
  type RequestContext,
  type Search,
  type SearchAnswer,
  type ServiceSummary,
  type Services,
  type SessionInit,
  type Transition,
} from '@rollcall/core'
import {
  type Beat,
  type DeveloperId,
  type EntityId,
  fail,
  makeRecord,
  nodeIdOf,
  type Operation,
  ok,
  operationContent,
  type Result,
  registrant,
  type SearchRequest,
} from '@rollcall/protocol'
import { KnownViews, scriptedCatalog } from './scripted-catalog.ts'

export const NODE = nodeIdOf(new Uint8Array(32).fill(11))
export const OTHER_NODE = nodeIdOf(new Uint8Array(32).fill(12))
export const WALL_MS = 1_790_000_000_000

export class ScriptedRegistry implements Registry {
  /** Registered entities, developers and names (by `handle/name`). */
  readonly known = new KnownViews()
  readonly knownDevelopers = new Map<DeveloperId, DeveloperView>()
  readonly knownNames = new Map<string, EntityView>()
  /** Every write, in order. */
  readonly calls: {
    readonly name: string
    readonly operation?: Operation
    readonly id?: EntityId
    readonly context?: RequestContext
  }[] = []
  readonly beats: { readonly id: EntityId; readonly beat: Beat; readonly source: BeatSource }[] = []
  readonly sessions: (SessionInit & { readonly added: EntityId[]; readonly signs: string[]; isClosed: boolean })[] = []
  readonly searches: SearchRequest[] = []
  readonly listeners = new Set<(event: RegistryEvent) => void>()
  readonly subscriptions: (string | undefined)[] = []
  isOtherConnected = true
  held: RegistryEvent[] = []
  located: EntityId[] = []
  ready: ReturnType<Cluster['readiness']> = { ready: true }
  urls: readonly string[] = ['http://b.example', 'http://a.example']
  signed = true
  links: readonly AuditLink[] = []
  verifications = 0
  /** Returns the result of a heartbeat. */
  onBeat: (id: EntityId, beat: Beat) => BeatAnswer | Promise<BeatAnswer> = () => accepted
  onOperation: (name: string, operation: Operation, id?: EntityId) => Result<unknown> | undefined = () => undefined
  onEntity: (id: EntityId) => Promise<Result<EntityView>> | undefined = () => undefined
  onLocate: (id: EntityId) => Promise<Result<EntityView>> = (id) => this.onEntity(id) ?? Promise.resolve(unknown(id))
  onSearch: (request: SearchRequest) => Promise<Result<SearchAnswer>> | undefined = () => undefined
  bans: readonly Ban[] = []
  onDecision: Cluster['decide'] = async () => fail('signature_invalid', 'not signed with the key of this cluster')
  onVerify: () => Promise<AuditReport> = async () => ({ result: 'ok', length: 3, oldest: 1, witnesses: [OTHER_NODE] })

  readonly entities: Entities = {
    register: async (operation, context) => {
      const view = viewOf(operation)
      const write = (): Result<EntityView> => {
        if (this.known.has(view.id)) return fail('already_registered', `${view.id} is registered`)
        this.known.set(view.id, view)
        return ok(view)
      }
      return this.#write({ name: 'register', operation, context }, write)
    },
    update: async (id, operation, context) =>
      this.#write({ name: 'update', operation, id, context }, () => this.#entity(id)),
    deregister: async (id, operation, context) =>
      this.#write({ name: 'deregister', operation, id, context }, () =>
        this.known.delete(id) ? ok({ id, deregisteredAtMs: WALL_MS + 5 }) : unknown(id),
      ),
    get: async (id) => this.onEntity(id) ?? this.#entity(id),
    locate: async (id) => {
      this.located.push(id)
      return this.onLocate(id)
    },
    list: ({ idPrefix = '', after, type, offset, limit }) => {
      const all = [...this.known.values()]
        .sort((a, b) => (a.id < b.id ? -1 : 1))
        .filter(({ id }) => id.startsWith(idPrefix) && (after === undefined || id > after))
        .filter(({ record }) => type === undefined || record.profile.type === type)
      return { entities: all.slice(offset, offset + limit), total: all.length }
    },
    tombstones: () => [],
  }

  readonly heartbeats: Heartbeats = {
    receive: async (id, beat, source) => {
      this.beats.push({ id, beat, source })
      return this.onBeat(id, beat)
    },
    openSession: (init) => {
      const open = { ...init, added: [] as EntityId[], signs: [] as string[], isClosed: false }
      this.sessions.push(open)
      return {
        id: this.sessions.length,
        add: (id) => void open.added.push(id),
        stall: (id) => void open.signs.push(id === undefined ? 'stall' : `stall ${id}`),
        resume: () => void open.signs.push('resume'),
        close: () => {
          open.isClosed = true
        },
      }
    },
  }

  readonly developers: Developers = {
    apply: async (id, operation, context) =>
      this.#write({ name: 'developers.apply', operation, id, context }, () => this.#developer(id)),
    deregister: async (id, operation, context) =>
      this.#write({ name: 'developers.deregister', operation, id, context }, () =>
        ok({ id, deregisteredAtMs: WALL_MS + 5 }),
      ),
    get: async (id) => this.#developer(id),
    isSignedBy: async () => ok(this.signed),
  }

  /** Has no services. `test/services.test.ts` tests their routes with the real registry. */
  readonly services: Services = {
    apply: async () => fail('service_not_found', 'no such service'),
    remove: async () => fail('service_not_found', 'no such service'),
    locate: async () => fail('service_not_found', 'no such service'),
    confirmation: async () => ({ unconfirmed: [], stored: 1, fullNodes: 1 }),
  }

  readonly catalog: Registry['catalog'] = scriptedCatalog(this.known, this.knownNames)

  readonly names: Names = {
    apply: async (id, operation, context) =>
      this.#write({ name: 'names.apply', operation, id, context }, () => this.#entity(id)),
    holderOf: (handle) => [...this.knownDevelopers.values()].find((developer) => developer.handle === handle),
    under: (_, { after, offset, limit }) =>
      [...this.knownNames]
        .flatMap(([name, view]) => ((name.split('/')[1] ?? '') > after ? [view] : []))
        .slice(offset, offset + limit),
  }

  readonly search: Search = {
    tools: () => ok({ matches: [], isWeak: false, isPartial: false }),
    filter: () => ok({ version: '1', bitCount: 8, hashCount: 1, bytes: new Uint8Array(1) }),
    query: async (request) => {
      this.searches.push(request)
      const scripted = this.onSearch(request)
      if (scripted !== undefined) return scripted
      const hits = [...this.known.values()].map((entity) => ({ entity, score: 0.5, breakdown: { freshness: 1 } }))
      const page = hits.slice(request.offset, request.offset + request.limit)
      const totals = { totalFound: hits.length, nextCursor: undefined, asOfMs: WALL_MS }
      return ok({ ...totals, hits: page })
    },
  }

  differences: readonly Difference[] = []
  readonly cluster: Cluster = {
    tokens: new ClusterTokens(),
    teams: { list: () => [], get: () => undefined },
    confirmation: async () => ({ unconfirmed: [], stored: 1, fullNodes: 1 }),
    knowsRevocations: () => true,
    noteTokenless: () => undefined,
    problems: () => [],
    watchFor(kind, find) {
      this.finders = { ...this.finders, [kind]: find }
    },
    isClusterKey: () => false,
    isMember: () => true,
    nodeId: NODE,
    self: () => SELF,
    view: () => {
      const { startedAtMs: _, ...self } = SELF
      const seen = {
        ready: true,
        clockOffsetMs: 0,
        roundTripMs: undefined,
        attached: 1,
        connected: this.isOtherConnected,
        lastSeenMs: WALL_MS,
        auditHead: undefined,
      }
      const other: ClusterNodeView = { ...self, ...seen, id: OTHER_NODE, name: 'node-b', self: false, state: 'alive' }
      return {
        problems: [],
        converged: true,
        lagMs: 0,
        missing: [],
        whole: true,
        warnings: [],
        healthy: true,
        tokenless: [],
        reasons: [],
        nodes: [other, { ...self, ...seen, self: true, state: 'alive' }],
      }
    },
    compare: async () => ({ atMs: WALL_MS, nodes: [NODE, OTHER_NODE], complete: true, differences: this.differences }),
    readiness: () => this.ready,
    urls: () => this.urls,
    decide: (decision) => this.onDecision(decision),
    bans: () => this.bans,
    forget: async (node) => (node === OTHER_NODE ? ok(node) : fail('not_found', `${node} is not listed`)),
  }

  readonly deeds: string[] = []
  readonly audit: AuditChain = {
    links: async ({ after, limit }) => this.links.filter(({ number }) => number > after).slice(0, limit),
    verify: () => {
      this.verifications++
      return this.onVerify()
    },
    record: ({ action }, { caller }) => void this.deeds.push(`${action} ${caller?.subject}`),
    changes: async () => ({ changes: [], hasMore: false, unanswered: [] }),
  }

  readonly events: Events = {
    cursor: 'c0',
    subscribe: ({ since, listener }) => {
      this.subscriptions.push(since)
      if (since !== undefined) for (const event of this.held) listener(event)
      this.listeners.add(listener)
      return () => void this.listeners.delete(listener)
    },
  }

  transitions: readonly Transition[] = []
  readonly periods: Map<string, readonly Period[]> = new Map()
  readonly summaries: Map<string, ServiceSummary> = new Map()
  readonly history: History = {
    find: ({ limit }) => ({ transitions: this.transitions.slice(0, limit), completeSinceMs: WALL_MS - 1_000 }),
    periods: async (id) => this.periods.get(id),
    summary: async (id) => this.summaries.get(id),
  }

  readonly vitals = { members: () => [], member: () => undefined }
  readonly rules = { size: 0, version: 0, isCurrent: true, of: () => [], subscribe: () => () => undefined }

  readonly tools: Registry['tools'] = { versions: () => [], read: async () => undefined, removedServers: () => [] }

  emit(event: RegistryEvent): void {
    for (const listener of this.listeners) listener(event)
  }

  /** Records a write. `onOperation` may fail it. */
  #write<T>(call: ScriptedRegistry['calls'][number] & { operation: Operation }, write: () => Result<T>): Result<T> {
    this.calls.push(call)
    const scripted = this.onOperation(call.name, call.operation, call.id)
    return scripted === undefined || scripted.ok ? write() : scripted
  }

  #entity(id: EntityId): Result<EntityView> {
    const view = this.known.get(id)
    return view === undefined ? unknown(id) : ok(view)
  }

  #developer(id: DeveloperId): Result<DeveloperView> {
    const view = this.knownDevelopers.get(id)
    return view === undefined ? fail('developer_not_found', `${id} is not registered`) : ok(view)
  }
}

const SELF: NodeView = {
  id: NODE,
  name: 'node-a',
  url: 'http://a.example',
  mode: 'full',
  version: '0.1.0',
  startedAtMs: WALL_MS - 90_000,
  counts: { active: 1, inactive: 2, tombstones: 3 },
  digest: 'ab'.repeat(16),
  dormant: 0,
  full: false,
}

export const accepted: BeatAnswer = { outcome: 'accepted', message: 'ok', status: 'active', nextExpectedMs: 30_000 }

export const unknown = (id: EntityId): Result<never> => fail('entity_not_found', `${id} is not registered`)

export const viewOf = (operation: Operation, change: Partial<EntityView> = {}): EntityView => {
  const content = operationContent(operation)
  if (!content.ok) throw new Error(content.message)
  const who = registrant(content.value.body)
  if (!who.ok) throw new Error(who.message)
  const { id, publicKey } = who.value
  const accepted = operation.form === 'native' ? operation : { ...operation, acceptedAtMs: WALL_MS }
  const record = makeRecord({ id, publicKey, operations: [accepted] })
  if (!record.ok) throw new Error(record.message)
  return {
    id,
    record: record.value,
    status: 'inactive',
    lastBeatMs: undefined,
    asOfMs: WALL_MS,
    homeNode: undefined,
    duplicateInstance: false,
    health: undefined,
    developerHandle: undefined,
    fqan: undefined,
    nameProblem: undefined,
    lastRejection: undefined,
    ...change,
  }
}
