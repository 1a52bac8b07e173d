/** Finds changes in the audit chain of this node, and merges them with those of the other members (A2). */
import {
  type AuditLink,
  CHANGE_KIND,
  type Change,
  type ChangeFilter,
  type ChangeList,
  type Clock,
  type Log,
  type Mesh,
  type RegistryState,
  readLinkRow,
  type Store,
} from '@rollcall/core'
import {
  decodeWith,
  encode,
  foldText,
  type NodeId,
  parseDeveloperId,
  type Reader,
  slugOf,
  TOKEN_SUBJECT,
  tokenIdIn,
  utf8,
} from '@rollcall/protocol'
import { keepsRegistered } from './keeps-registered.ts'
import { loggedIn, NewestRows, timeOfChange, withoutRepeats } from './logged-changes.ts'

export interface ChangeLogInit {
  readonly state: RegistryState
  readonly store: Store
  readonly mesh: Mesh
  readonly clock: Clock
  readonly log: Log
  readonly settings: { readonly name: string }
}

/** Rows of links, newest first. */
interface Found {
  readonly rows: readonly Uint8Array[]
  /** Older rows were not read. */
  readonly isCut: boolean
}

interface Line {
  queue: Promise<unknown>
  waiting: number
}

const newLine = (): Line => ({ queue: Promise.resolve(), waiting: 0 })

const SCAN_MS = 8_000
const TIMEOUT_MS = 12_000
const WAITING_MAX = 4
/** Rows after which a scan compares the times and lets other work run. */
const SLICE = 500
const REQUEST_BYTES_MAX = 8 * 1024
const ANSWER_BYTES = 512 * 1024
const ROW_BYTES_MAX = 16 * 1024
const ANSWER_BYTES_MAX = ANSWER_BYTES + 2 * ROW_BYTES_MAX
const ROWS_MAX = 1_000

const MARKS_MAX = 16

export class ChangeLog {
  readonly #init: ChangeLogInit
  /** Only operators ask for the entries of a token, and readers must not hold them up. */
  readonly #lines: Readonly<Record<'readers' | 'operators', Line>> = { readers: newLine(), operators: newLine() }

  constructor(init: ChangeLogInit) {
    this.#init = init
  }

  async find(filter: ChangeFilter): Promise<ChangeList> {
    const { state, mesh, settings } = this.#init
    const connected = mesh.connectedPeers()
    // An edge node accepts no writes, so one that is away is not missed.
    const members = [...state.members.all()].filter(({ id }) => connected.includes(id) || !state.isEdge(id))
    const nodes = [
      { id: state.self, name: settings.name },
      ...members.map(({ id, name }) => ({ id, name: name ?? id })),
    ]
    const answers = await Promise.allSettled(
      nodes.map(({ id }) => (id === state.self ? this.#scanInTurn(filter) : this.#ask(id, filter))),
    )
    const found = answers.map((answer, at) => {
      if (answer.status === 'fulfilled') return answer.value
      this.#init.log.debug('a node did not tell its changes', { node: nodes[at]?.id, error: answer.reason })
      return undefined
    })
    const changes = withoutRepeats(
      nodes.flatMap((node, at) => (found[at]?.rows ?? []).flatMap((row) => loggedIn(row, node) ?? [])),
    ).sort((one, other) => other.atMs - one.atMs)
    return {
      changes: changes.slice(0, filter.limit),
      hasMore: changes.length > filter.limit || found.some((one) => one?.isCut),
      unanswered: nodes.filter((_, at) => found[at] === undefined),
    }
  }

  /** Returns when this node first logged each decision and each member, by id. */
  async arrivalsMs(): Promise<ReadonlyMap<string, number>> {
    const [arrivals, mark] = [new Map<string, number>(), utf8(CHANGE_KIND)]
    let read = 0
    for await (const [, row] of this.#init.store.scan('audit', { reverse: true })) {
      if (++read % SLICE === 0) await this.#pause(0)
      const link = contains(row, mark) ? readLinkRow(row) : undefined
      if (link?.ok !== true) continue
      const { subject, to, atMs } = link.value.fact
      if (to === 'admit' || this.#init.state.decisions.has(subject)) arrivals.set(subject, atMs)
    }
    return arrivals
  }

  /** Answers a peer. */
  async answer(body: Uint8Array): Promise<Uint8Array> {
    const filter = decodeWith('changes request', body, REQUEST_BYTES_MAX, readFilter)
    if (!filter.ok) throw new Error(filter.message)
    const { rows, isCut } = await this.#scanInTurn(filter.value)
    return encode([rows, Number(isCut)])
  }

  async #ask(peer: NodeId, { sinceMs, limit, team, name, registeredBy }: ChangeFilter): Promise<Found> {
    const request = encode([Math.floor(sinceMs), limit, team ?? '', name ?? '', registeredBy ?? ''])
    const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: ANSWER_BYTES_MAX }
    const answer = await this.#init.mesh.request(peer, '/rollcall/changes/1', request, options)
    const found = decodeWith('changes', answer, ANSWER_BYTES_MAX, (reader) => {
      const rows = reader.list('links', ROWS_MAX, (items) => items.bytes('link', ROW_BYTES_MAX))
      const isCut = reader.uint('cut', 1) === 1
      reader.skipRest()
      return { rows, isCut }
    })
    if (!found.ok) throw new Error(found.message)
    return found.value
  }

  /** A scan can read a million rows. Those of readers run one at a time, each followed by a pause as long. */
  #scanInTurn(filter: ChangeFilter): Promise<Found> {
    const { clock } = this.#init
    const line = this.#lines[filter.registeredBy === undefined ? 'readers' : 'operators']
    if (line.waiting === WAITING_MAX) return Promise.reject(new Error('too many scans of the audit log'))
    line.waiting++
    // The wait counts, so that the answer arrives in time, and says that it is cut.
    const endMs = clock.monotonicMs() + SCAN_MS
    let startedMs = 0
    const found = line.queue.then(() => {
      startedMs = clock.monotonicMs()
      return this.#scan(filter, endMs)
    })
    line.queue = Promise.allSettled([found]).then(() => {
      line.waiting--
      return this.#pause(line === this.#lines.readers ? clock.monotonicMs() - startedMs : 0)
    })
    return found
  }

  async #scan(filter: ChangeFilter, endMs: number): Promise<Found> {
    const { store, clock } = this.#init
    const actors = filter.registeredBy === undefined ? undefined : this.#actorsOf(filter.registeredBy)
    // Looking for each child of a parent would take longer than decoding every change.
    const marks = (actors === undefined || actors.size > MARKS_MAX ? [CHANGE_KIND] : [...actors]).map(utf8)
    const newest = new NewestRows(filter.limit, ANSWER_BYTES)
    let read = 0
    let oldest: Uint8Array | undefined
    for await (const [, row] of store.scan('audit', { reverse: true })) {
      oldest = row
      const isSliceEnd = ++read % SLICE === 0
      if (isSliceEnd) await this.#pause(0)
      if (isSliceEnd && clock.monotonicMs() > endMs) return { rows: newest.rows, isCut: true }
      // Most links are about heartbeats, and decoding takes longer than reading.
      if (!isSliceEnd && !marks.some((mark) => contains(row, mark))) continue
      const link = readLinkRow(row)
      if (!link.ok) return { rows: newest.rows, isCut: true }
      const { fact } = link.value
      if (fact.atMs < filter.sinceMs || newest.isCompleteAt(fact.atMs)) break
      const isWanted = timeOfChange(fact) >= filter.sinceMs
      if (isWanted && this.#matches(link.value, filter, actors)) newest.add(row, timeOfChange(fact))
    }
    return {
      rows: newest.rows,
      isCut: newest.isCut || (oldest !== undefined && this.#lacksRegistrations(oldest, filter)),
    }
  }

  /** Returns true if the chain was pruned within the life of the token, whose entries may still run. */
  #lacksRegistrations(oldest: Uint8Array, { registeredBy, sinceMs }: ChangeFilter): boolean {
    const link = readLinkRow(oldest)
    if (registeredBy === undefined || !link.ok || link.value.number === 1) return false
    const { tokens } = this.#init.state.decisions
    const createdAtMs = Array.from(
      this.#actorsOf(registeredBy),
      (one) => tokens.get(tokenIdIn(one) ?? '')?.createdAtMs ?? 0,
    )
    return link.value.fact.atMs > Math.max(sinceMs, Math.min(...createdAtMs))
  }

  /** A token has the instances of those that it has replaced, and of the children of all these. */
  #actorsOf(subject: string): ReadonlySet<string> {
    const { tokens } = this.#init.state.decisions
    const id = tokenIdIn(subject)
    if (id === undefined) return new Set([subject])
    const line = tokens.withPredecessors(id)
    const children = tokens.childrenOf(...line).map((child) => child.id)
    return new Set([...line, ...children].map((one) => TOKEN_SUBJECT + one))
  }

  #matches(link: AuditLink, { team, name }: ChangeFilter, actors: ReadonlySet<string> | undefined): boolean {
    const [change, { fact }] = [link.change && this.#withTeam(link.change, team), link]
    if (change === undefined || (team !== undefined && change.team !== team)) return false
    // The removal of a team ends each of its services.
    const isOfWholeTeam = team !== undefined && change.name === team
    if (name !== undefined && !isOfWholeTeam && !isSameName(change.name ?? '', name)) return false
    if (actors === undefined) return true
    return actors.has(change.actor.subject) && keepsRegistered(this.#init.state, change, fact.changedAtMs)
  }

  /** A policy file sets the rules of a new team before the team exists, so their records have TEAM/NAME and no id. */
  #withTeam(change: Change, team: ChangeFilter['team']): Change {
    const handle = team && change.action === 'apply_rules' && this.#init.state.decisions.teams.get(team)?.name
    return handle && change.team === undefined && change.name?.startsWith(`${handle}/`)
      ? { ...change, team, name: change.name.slice(handle.length + 1) }
      : change
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#init.clock.schedule(ms, resolve))
  }
}

const isSameName = (one: string, other: string): boolean =>
  foldText(one) === foldText(other) || (slugOf(one) !== '' && slugOf(one) === slugOf(other))

const contains = (bytes: Uint8Array, part: Uint8Array): boolean => {
  const first = part[0] ?? 0
  for (let at = bytes.indexOf(first); at >= 0; at = bytes.indexOf(first, at + 1))
    if (part.every((byte, i) => bytes[at + i] === byte)) return true
  return false
}

const readFilter = (reader: Reader): ChangeFilter => {
  const filter = {
    sinceMs: reader.uint('since'),
    limit: reader.uint('limit', ROWS_MAX),
    team: parseDeveloperId(reader.text('team', 64)),
    name: reader.text('name', 1_024) || undefined,
    registeredBy: reader.text('actor', 1_024) || undefined,
  }
  reader.skipRest()
  return filter
}
