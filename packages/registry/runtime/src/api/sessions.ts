/** Tracks the heartbeat sessions of this node, to revoke entities, to report lost ones, and to move all sessions to other nodes (drain). */
import type { Revocation, Session, SessionInit } from '@rollcall/core'
import type { EntityId } from '@rollcall/protocol'
import type { LostConnections } from './lost-connections.ts'

/** Time in which an entity may reconnect without becoming suspect (U2). */
const RETURN_MS = 2_000

interface Open {
  readonly id: number
  readonly init: SessionInit
  readonly entities: Set<EntityId>
}

export class Sessions {
  readonly #open = new Map<number, Open>()
  readonly #byEntity = new Map<EntityId, Set<Open>>()
  readonly #lost: Pick<LostConnections, 'add'>
  readonly #moveMs: number
  #last = 0
  #isMoving = false

  /** @param moveMs time in which an entity may reconnect after this node asked it to move */
  constructor(lost: Pick<LostConnections, 'add'>, moveMs: number) {
    this.#lost = lost
    this.#moveMs = moveMs
  }

  /** Opens a session. A native one supersedes older native sessions of its entities on this node (L8c). */
  open(init: SessionInit): Session {
    const session: Open = { id: ++this.#last, init, entities: new Set() }
    this.#open.set(session.id, session)
    for (const id of init.entities) this.#add(session, id)
    return {
      id: session.id,
      add: (id) => this.#add(session, id),
      stall: (id) => this.#report(session.id, id === undefined ? session.entities : [id], false),
      resume: () => this.#report(session.id, session.entities, true),
      close: () => this.#close(session),
    }
  }

  /** Call it after an accepted beat. Its session may have ended while the beat was verified. */
  noteBeat(sessionId: number, id: EntityId): void {
    if (!this.#open.has(sessionId)) this.#lose(sessionId, id)
  }

  revoke({ id, reason, sessionId, details }: Revocation): void {
    for (const session of [...(this.#byEntity.get(id) ?? [])]) {
      if (sessionId !== undefined && session.id !== sessionId) continue
      // Existing Zynd clients would only reconnect, so their sockets stay open (L8c).
      if (reason === 'superseded' && session.init.kind !== 'native') continue
      this.#drop(session, id)
      session.init.onRevoked(id, reason, details)
    }
  }

  /** Asks every session to reconnect to one of `nodes`. */
  move(nodes: readonly string[]): void {
    this.#isMoving = true
    for (const session of [...this.#open.values()]) session.init.onMoved(nodes)
  }

  /** Reverts `move` for sessions that end from now on. */
  stay(): void {
    this.#isMoving = false
  }

  #report(sessionId: number, ids: Iterable<EntityId>, isConnected: boolean): void {
    for (const id of ids) this.#lost.add({ id, sessionId, isConnected }, 0)
  }

  #lose(sessionId: number, id: EntityId): void {
    this.#lost.add({ id, sessionId, isConnected: false }, this.#isMoving ? this.#moveMs : RETURN_MS)
  }

  #add(session: Open, id: EntityId): void {
    if (session.entities.has(id) || !this.#open.has(session.id)) return
    if (session.init.kind === 'native') {
      for (const older of [...(this.#byEntity.get(id) ?? [])]) {
        if (older.id < session.id) this.revoke({ id, reason: 'superseded', sessionId: older.id })
      }
    }
    session.entities.add(id)
    const sessions = this.#byEntity.get(id) ?? new Set<Open>()
    this.#byEntity.set(id, sessions.add(session))
  }

  #drop(session: Open, id: EntityId): void {
    session.entities.delete(id)
    const sessions = this.#byEntity.get(id)
    sessions?.delete(session)
    if (sessions?.size === 0) this.#byEntity.delete(id)
  }

  #close(session: Open): void {
    for (const id of [...session.entities]) {
      this.#drop(session, id)
      this.#lose(session.id, id)
    }
    this.#open.delete(session.id)
  }
}
