/**
 * Fetches entries from peers: before this node reports an entity as unknown (G3b), and when gossip mentions an unknown record
 * (G3a).
 */
import { deltaOf, type Log, type Mesh, type RegistryInput } from '@rollcall/core'
import {
  type Delta,
  decodeWith,
  deltaLayout,
  type EntityId,
  encode,
  type JsonObject,
  LIMITS,
  type NodeId,
  parseEntryId,
  parseJsonObject,
  readDeltas,
} from '@rollcall/protocol'
import { keysIn, type SignatureVerifier } from '../engine/signature-verifier.ts'
import { type ContentExchange, namesContents } from './content-exchange.ts'
import { EntryBatches, type EntryBatchesInit } from './entry-batches.ts'
import { connectedFullNodes } from './full-nodes.ts'
import { activeBeat } from './sync/server.ts'

/** Newest heartbeat known to the home node of an entity. Gossip does not carry every heartbeat. */
export interface FreshBeat {
  readonly timeMs: number
  readonly health: JsonObject | undefined
}

const REQUEST_KINDS = ['entry', 'beat'] as const
type RequestKind = (typeof REQUEST_KINDS)[number]

const REQUEST_BYTES_MAX = 128
const ENTRY_BYTES_MAX: number = LIMITS.recordBytesMax + 2048
const BEAT_BYTES_MAX: number = LIMITS.healthBytesMax + 64

export interface FetcherInit extends EntryBatchesInit {
  readonly log: Log
  readonly signatures: SignatureVerifier
  readonly submit: (event: RegistryInput) => boolean
  readonly contents: Pick<ContentExchange, 'complete'>
  readonly askTimeoutMs: number
}

/** Maximum entities requested at one time because of gossip. The next sync brings further ones. */
const PENDING_MAX = 256
const REFRESH_PEERS_MAX = 4

export class Fetcher {
  readonly #init: FetcherInit
  readonly #forClients: EntryBatches
  /** Kept apart: the client has the key of the entity, while strangers choose the ids of other requests. */
  readonly #forRegistrations: EntryBatches
  /** Entities that gossip mentioned. */
  readonly #forGossip = new Set<EntityId>()
  readonly #freshBeats = new Map<EntityId, Promise<FreshBeat | undefined>>()

  constructor(init: FetcherInit) {
    this.#init = init
    this.#forClients = new EntryBatches(init)
    this.#forRegistrations = new EntryBatches(init)
  }

  /**
   * Fetches an entry from the full nodes if it is unknown or deregistered here. Its owner may just have registered it at
   * another node. Resolves with false if it may exist all the same.
   */
  ensure(id: EntityId, purpose: 'request' | 'registration' = 'request'): Promise<boolean> {
    return (purpose === 'request' ? this.#forClients : this.#forRegistrations).fetch(id)
  }

  /** Fetches the changes of an entry that this node holds, from some full nodes. Gossip may still be under way. */
  async refresh(id: EntityId): Promise<void> {
    const peers = connectedFullNodes(this.#init).slice(0, REFRESH_PEERS_MAX)
    await this.#init.unlessFailing(Promise.all(peers.map((peer) => this.#init.sync.fetch(peer, [id]))))
  }

  /** Fetches an entry that gossip mentioned from the sender, who chose it and may not answer. */
  async fetchFrom(id: EntityId, sender: NodeId): Promise<void> {
    const { log, signatures, submit } = this.#init
    if (this.#forGossip.has(id) || this.#forGossip.size >= PENDING_MAX) return
    this.#forGossip.add(id)
    try {
      const deltas = await this.peek(id, sender)
      const keys = keysIn(deltas)
      const verifications = await Promise.all(deltas.map((delta) => signatures.verifyDelta(delta, keys)))
      if (verifications.includes('invalid'))
        return log.warn('dropped an entry with an invalid signature', { peer: sender, id })
      if (deltas.some(namesContents)) await this.#init.contents.complete(deltas, sender)
      if (deltas.length > 0) submit({ type: 'deltas', deltas, from: sender, source: 'fetch' })
    } catch (error) {
      log.debug('entity request failed', { peer: sender, id, error })
    } finally {
      this.#forGossip.delete(id)
    }
  }

  /**
   * Returns the entry on a peer and the heartbeat that makes it active, without applying them; empty if the entry is
   * missing there. Rejects if the peer does not answer.
   */
  async peek(id: EntityId, peer: NodeId, timeoutMs: number = this.#init.askTimeoutMs): Promise<readonly Delta[]> {
    const answer = await this.#request('entry', id, peer, { timeoutMs, maxResponseBytes: ENTRY_BYTES_MAX })
    if (answer.length === 0) return []
    const deltas = decodeWith('entity', answer, ENTRY_BYTES_MAX, (reader) => readDeltas(reader, 2).deltas)
    if (!deltas.ok) throw new Error(deltas.message)
    if (deltas.value.some((delta) => delta.id !== id)) throw new Error(`the answer does not describe ${id}`)
    return deltas.value
  }

  /**
   * Returns the newest heartbeat that `home` accepted for an entity; undefined if it does not answer in time. Callers at the
   * same time share a request, because one client could otherwise keep both nodes busy.
   */
  freshBeat(id: EntityId, home: NodeId): Promise<FreshBeat | undefined> {
    const running = this.#freshBeats.get(id)
    if (running !== undefined) return running
    const beat = this.#requestBeat(id, home).finally(() => this.#freshBeats.delete(id))
    this.#freshBeats.set(id, beat)
    return beat
  }

  async #requestBeat(id: EntityId, home: NodeId): Promise<FreshBeat | undefined> {
    const { clock, state } = this.#init
    // The time is not signed, and a malicious node could return one that no date can hold.
    const latestMs = Math.ceil(clock.wallMs() + 2 * state.settings.skewMs)
    try {
      const answer = await this.#request('beat', id, home, {
        timeoutMs: this.#init.askTimeoutMs,
        maxResponseBytes: BEAT_BYTES_MAX,
      })
      const beat = decodeWith('beat', answer, BEAT_BYTES_MAX, (reader) => ({
        timeMs: reader.uint('time', latestMs),
        health: reader.optional(() => reader.parsed('health', LIMITS.healthBytesMax, parseJsonObject)),
      }))
      return beat.ok ? beat.value : undefined
    } catch (error) {
      this.#init.log.debug('fetching the newest heartbeat failed', { home, id, error })
      return undefined
    }
  }

  /**
   * Answers a peer with an entry and the heartbeat that makes it active, or with the newest heartbeat; empty if
   * unknown.
   */
  answer(body: Uint8Array): Uint8Array {
    const request = decodeWith('entity request', body, REQUEST_BYTES_MAX, (reader) => ({
      kind: reader.oneOf('kind', REQUEST_KINDS),
      id: reader.parsed('id', 64, parseEntryId),
    }))
    if (!request.ok) throw new Error(request.message)
    const entity = this.#init.state.shared(request.value.id)
    if (entity === undefined) return new Uint8Array()
    if (request.value.kind === 'entry') {
      return encode([[deltaOf(entity), ...activeBeat(entity)].map((delta) => deltaLayout(delta))])
    }
    const { newest, accepted } = entity.live
    if (newest === undefined) return new Uint8Array()
    return encode([newest.timeMs, accepted?.health === undefined ? null : JSON.stringify(accepted.health)])
  }

  #request(
    kind: RequestKind,
    id: EntityId,
    peer: NodeId,
    options: Parameters<Mesh['request']>[3],
  ): Promise<Uint8Array> {
    return this.#init.mesh.request(peer, '/rollcall/entity/1', encode([kind, id]), options)
  }
}
