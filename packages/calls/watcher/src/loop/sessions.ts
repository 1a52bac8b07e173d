/** Spreads the heartbeats of many entities over few sessions. */
import { CLIENT_VERSION, HeartbeatSession, type Refusal } from '@rollcall/client'
import { nodeWebSocket } from '@rollcall/client/node'
import { type EntityId, type GoodbyeReason, type JsonObject, LIMITS, type Signer } from '@rollcall/protocol'
import type { Self } from '../target.ts'

/** An entity whose heartbeats are sent. */
export interface Member {
  readonly id: EntityId
  readonly signer: Signer
  readonly self: Self | undefined
  /** It keeps running when the watcher stops, and so says no goodbye then. */
  readonly outlivesWatcher: boolean
  /** Its last goodbye says that it is still starting. */
  readonly isStarting: boolean
  health(): JsonObject | undefined
  /** A node has accepted it on a new connection, and has its record as of this time. */
  onServed(updatedAtMs: number | undefined, url: string): void
  /** A node does not accept its heartbeats until it is set again. */
  onRefused(refusal: Refusal): void
}

export interface SessionsInit {
  readonly registries: () => readonly string[]
  readonly warn: (problem: string) => void
  /** A session is connected again, perhaps to a registry that has lost what it was told. */
  readonly onReconnect: () => void
  /** The last of the connections that `warn` has reported as lost works again. */
  readonly onRecovered: (url: string) => void
}

interface Open {
  readonly session: HeartbeatSession
  /** A node counts every entity that a connection has ever named, so a seat is never given to another. */
  readonly seats: Map<EntityId, Member | undefined>
  readonly outlivesWatcher: boolean
  isWaiting: boolean
}

/** Changes wait this long for others, so that they share a hello. */
const GATHER_MS = 100
/** One session of a fleet stands for many clients, so it may come back sooner than one of them would. */
const RECONNECT_MS_MAX = 10_000
const MOVED = 'the node asked its clients to reconnect, for example because it is stopping'

export class Sessions {
  readonly #init: SessionsInit
  readonly #all = new Set<Open>()
  readonly #lost = new Set<Open>()
  readonly #changes = new Map<Member, GoodbyeReason | undefined>()
  /** Members that report on themselves. */
  readonly #own = new Set<Member>()
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(init: SessionsInit) {
    this.#init = init
  }

  /** Starts the heartbeats of an entity, or says goodbye for it if there is a reason. */
  set(member: Member, goodbye?: GoodbyeReason): void {
    if (this.#isStopped) return
    this.#changes.set(member, goodbye)
    if (member.self === undefined) this.#timer ??= setTimeout(() => this.#flush(), GATHER_MS)
    else {
      this.#own.add(member)
      this.#flush()
    }
  }

  /** Ends the pause of a session that a node has closed because it did not know this entity. */
  hurry({ id }: Member): void {
    const open = this.#seatOf(id)
    if (open?.isWaiting !== true) return
    open.isWaiting = false
    open.session.beatNow()
  }

  /** Says goodbye for an entity that does not come back. */
  drop(member: Member): void {
    this.#changes.delete(member)
    const open = this.#seatOf(member.id)
    open?.seats.set(member.id, undefined)
    if (open?.session.entityIds.includes(member.id)) open.session.change([{ ...entityOf(member), goodbye: 'stopped' }])
  }

  /** @param isUnderstood the registry tells the end of a watcher from that of its entries. */
  async stop(reason: GoodbyeReason, isUnderstood: boolean): Promise<void> {
    // It has left its session, and would count as starting although it has ended.
    const starting = [...this.#own].filter(({ isStarting }) => isStarting)
    for (const member of starting) this.set(member, reason)
    this.#isStopped = true
    clearTimeout(this.#timer)
    await Promise.all(
      [...this.#all].map(({ session, outlivesWatcher }) =>
        session.stop({ reason, goodbye: !(outlivesWatcher && isUnderstood), evenIfNeverActive: starting.length > 0 }),
      ),
    )
  }

  #seatOf(id: EntityId): Open | undefined {
    return [...this.#all].find(({ seats }) => seats.has(id))
  }

  #flush(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const changes = new Map(this.#changes)
    this.#changes.clear()
    const groups = new Map<Open, Member[]>()
    for (const member of changes.keys()) {
      const open =
        this.#seatOf(member.id) ??
        [...this.#all].find(
          ({ seats, outlivesWatcher }) =>
            seats.size < LIMITS.sessionEntitiesMax && outlivesWatcher === member.outlivesWatcher,
        ) ??
        this.#open(member)
      open.seats.set(member.id, member)
      groups.set(open, [...(groups.get(open) ?? []), member])
    }
    for (const [{ session }, members] of groups) {
      session.change(members.map((member) => ({ ...entityOf(member), goodbye: changes.get(member) })))
      session.start()
    }
  }

  #open(first: Member): Open {
    const seats: Open['seats'] = new Map()
    const session = new HeartbeatSession({
      registries: this.#init.registries(),
      entities: [entityOf(first)],
      client: `rollcall-cli/${CLIENT_VERSION}`,
      WebSocket: nodeWebSocket,
      health: (id) => seats.get(id)?.health(),
    })
    const open: Open = { session, seats, outlivesWatcher: first.outlivesWatcher, isWaiting: false }
    this.#all.add(open)
    // An entity that reports on itself gets all events, and needs no warnings about them.
    const warn = first.self === undefined ? this.#init.warn : () => undefined
    first.self?.listener.onSession(session)
    let reconnect: NodeJS.Timeout | undefined
    let wasConnected = false
    session.on('connected', ({ url }) => {
      open.isWaiting = false
      clearTimeout(reconnect)
      if (wasConnected) this.#init.onReconnect()
      wasConnected = true
      if (this.#lost.delete(open) && this.#lost.size === 0) this.#init.onRecovered(url)
    })
    session.on('served', ({ entityId, updatedAtMs, url }) => seats.get(entityId)?.onServed(updatedAtMs, url))
    session.on('closed', ({ url, reason, retryInMs }) => {
      open.isWaiting = true
      this.#lost.add(open)
      warn(`lost the connection to ${url}: ${reason === 'moved' ? MOVED : reason || 'closed'}`)
      clearTimeout(reconnect)
      if (seats.size > 1 && retryInMs > RECONNECT_MS_MAX)
        reconnect = setTimeout(() => session.beatNow(), RECONNECT_MS_MAX)
    })
    session.on('error', (error) => {
      const { code, message, entityId, final } = error
      if (entityId !== undefined && (final || code === 'entity_not_found')) seats.get(entityId)?.onRefused(error)
      else warn(`heartbeats: ${code}: ${message}`)
    })
    session.on('stopped', ({ error }) => {
      this.#all.delete(open)
      this.#lost.delete(open)
      clearTimeout(reconnect)
      if (error === undefined) return
      for (const id of session.entityIds) seats.get(id)?.onRefused({ code: ERROR_OF_CLOSE[error.code] ?? error.code })
    })
    return open
  }
}

const ERROR_OF_CLOSE: Readonly<Record<string, string>> = {
  revoked: 'secret_revoked',
  deregistered: 'entity_deregistered',
}

const entityOf = ({ signer, self }: Member) => ({ signer, type: self?.register.type ?? 'agent' }) as const
