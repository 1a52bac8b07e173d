/** Spreads the heartbeats of many entities over few sessions. */
import { CLIENT_VERSION, HeartbeatSession } from '@rollcall/client'
import { nodeWebSocket } from '@rollcall/client/node'
import { type EntityId, type GoodbyeReason, type JsonObject, LIMITS, type Signer } from '@rollcall/protocol'

export interface Beater {
  readonly id: EntityId
  readonly signer: Signer
  health(): JsonObject
  /** The node does not accept its heartbeats until it is set again. */
  onRejected(code: string): void
}

interface Shared {
  readonly session: HeartbeatSession
  /** A node counts every entity that a connection has ever named, so a seat is never given to another. */
  readonly seats: Map<EntityId, Beater | undefined>
}

/** Changes wait this long for others, so that they share a hello. */
const GATHER_MS = 100
const REJECTIONS: readonly string[] = ['entity_not_found', 'entity_deregistered', 'superseded', 'removed']

export class Sessions {
  readonly #registries: () => readonly string[]
  readonly #log: (line: string) => void
  readonly #all = new Set<Shared>()
  readonly #changes = new Map<Beater, GoodbyeReason | undefined>()
  #timer: NodeJS.Timeout | undefined

  constructor(registries: () => readonly string[], log: (line: string) => void) {
    this.#registries = registries
    this.#log = log
  }

  /** Starts the heartbeats of an entity, or says goodbye for it if there is a reason. */
  set(beater: Beater, goodbye?: GoodbyeReason): void {
    this.#changes.set(beater, goodbye)
    this.#timer ??= setTimeout(() => this.#flush(), GATHER_MS)
  }

  /** Says goodbye for an entity that does not come back. */
  drop(beater: Beater): void {
    this.#changes.delete(beater)
    const shared = this.#seatOf(beater.id)
    shared?.seats.set(beater.id, undefined)
    if (shared?.session.entityIds.includes(beater.id))
      shared.session.change([{ signer: beater.signer, goodbye: 'stopped' }])
  }

  async stop(): Promise<void> {
    clearTimeout(this.#timer)
    await Promise.all([...this.#all].map(({ session }) => session.stop()))
  }

  #seatOf(id: EntityId): Shared | undefined {
    return [...this.#all].find(({ seats }) => seats.has(id))
  }

  #flush(): void {
    this.#timer = undefined
    const groups = new Map<Shared, Beater[]>()
    for (const beater of this.#changes.keys()) {
      const shared =
        this.#seatOf(beater.id) ??
        [...this.#all].find(({ seats }) => seats.size < LIMITS.sessionEntitiesMax) ??
        this.#open(beater)
      shared.seats.set(beater.id, beater)
      groups.set(shared, [...(groups.get(shared) ?? []), beater])
    }
    for (const [{ session }, beaters] of groups) {
      session.change(beaters.map((beater) => ({ signer: beater.signer, goodbye: this.#changes.get(beater) })))
      session.start()
    }
    this.#changes.clear()
  }

  #open(first: Beater): Shared {
    const seats: Shared['seats'] = new Map()
    const session = new HeartbeatSession({
      registries: this.#registries(),
      entities: [{ signer: first.signer }],
      client: `rollcall-cli/${CLIENT_VERSION}`,
      WebSocket: nodeWebSocket,
      health: (id) => seats.get(id)?.health(),
    })
    const shared = { session, seats }
    this.#all.add(shared)
    session.on('closed', ({ url, reason }) => this.#log(`lost the connection to ${url}: ${reason || 'closed'}`))
    session.on('error', ({ code, message, entityId }) => {
      if (entityId !== undefined && REJECTIONS.includes(code)) seats.get(entityId)?.onRejected(code)
      else this.#log(`heartbeats: ${code}: ${message}`)
    })
    session.on('stopped', ({ error }) => {
      this.#all.delete(shared)
      if (error !== undefined) for (const id of session.entityIds) seats.get(id)?.onRejected(error.code)
    })
    return shared
  }
}
