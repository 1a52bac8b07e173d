/**
 * Lists entities on which the nodes differ, for people who look at the cluster. Sync repairs such differences by itself.
 *
 * Two comparisons supply the candidates: sync fingerprints find entries that differ, and the history has the entities whose
 * status changed last. Each node then reports its state of every candidate.
 */
import {
  type Clock,
  type Comparison,
  type Difference,
  itemOf,
  type Log,
  type Mesh,
  type RegistryState,
  type Replica,
} from '@rollcall/core'
import { type Delta, type EntityId, type Entry, equalBytes, type NodeId } from '@rollcall/protocol'
import { inTime } from '../engine/in-time.ts'
import type { Fetcher } from './fetcher.ts'
import { connectedFullNodes } from './full-nodes.ts'
import type { SyncClient } from './sync/client.ts'
import { pipeline } from './sync/pipeline.ts'

export interface ComparerInit {
  readonly state: RegistryState
  readonly clock: Clock
  readonly mesh: Mesh
  readonly log: Log
  readonly sync: Pick<SyncClient, 'differing'>
  readonly fetcher: Pick<Fetcher, 'peek'>
}

const NODES_MAX = 16
const ENTRIES_MAX = 50
/** Time after which a result is outdated. */
const REUSE_MS = 4_000
/** Nobody waits for this answer but a person, so a busy node gets more time than in a lookup. */
const TIMEOUT_MS = 5_000
/** Time for all answers of a peer. A malicious one could otherwise answer each request late. */
const ANSWERS_TIMEOUT_MS = 15_000
/** Changes in transit arrive within this time and are no differences. */
const TRANSIT_MS = 1_000

/** State of an entry on one node, with the hash of its operations. */
interface Found extends Omit<Replica, 'node'> {
  readonly hash: Uint8Array
  readonly name: string
}

const MISSING: Found = { status: 'missing', changedAtMs: undefined, hash: new Uint8Array(), name: '' }

export class Comparer {
  readonly #init: ComparerInit
  #latest: { readonly startedMs: number; readonly result: Promise<Comparison> } | undefined

  constructor(init: ComparerInit) {
    this.#init = init
  }

  /** Compares all entries, and the status of the entities in `recent`. */
  compare(recent: readonly EntityId[]): Promise<Comparison> {
    const nowMs = this.#init.clock.monotonicMs()
    if (this.#latest === undefined || nowMs - this.#latest.startedMs >= REUSE_MS)
      this.#latest = { startedMs: nowMs, result: this.#compare(recent) }
    return this.#latest.result
  }

  async #compare(recent: readonly EntityId[]): Promise<Comparison> {
    const { sync, clock, state } = this.#init
    const peers = connectedFullNodes(this.#init).slice(0, NODES_MAX)
    const differing = await Promise.all(peers.map((peer) => this.#answerOf(peer, sync.differing(peer, ENTRIES_MAX))))
    const answering = peers.filter((_, at) => differing[at] !== undefined)
    const entries = new Set(differing.flatMap((ids) => [...(ids ?? [])]))
    const first = await this.#differences([...new Set([...entries, ...recent])], answering)
    if (first.differences.length > 0) await new Promise<void>((resolve) => clock.schedule(TRANSIT_MS, resolve))
    const { nodes, differences } = await this.#differences(
      first.differences.map(({ id }) => id),
      first.nodes,
    )
    return {
      atMs: Math.round(clock.wallMs()),
      nodes: [state.self, ...nodes],
      complete: differing.every((ids) => (ids?.size ?? 0) < ENTRIES_MAX),
      differences,
    }
  }

  async #differences(
    ids: readonly EntityId[],
    peers: readonly NodeId[],
  ): Promise<{ readonly nodes: readonly NodeId[]; readonly differences: readonly Difference[] }> {
    const answers = await Promise.all(peers.map((peer) => this.#answerOf(peer, this.#statesOn(peer, ids))))
    const nodes = peers.filter((_, at) => answers[at] !== undefined)
    const found = [new Map(ids.map((id) => [id, this.#own(id)])), ...answers.filter((answer) => answer !== undefined)]
    const differences = ids.flatMap((id) => {
      const [own = MISSING, ...others] = found.map((states) => states.get(id) ?? MISSING)
      if (others.every((other) => isSame(own, other))) return []
      const replicas = [own, ...others].map(({ status, changedAtMs }, at) => ({
        node: nodes[at - 1] ?? this.#init.state.self,
        status,
        changedAtMs,
      }))
      return [{ id, name: [own, ...others].find(({ name }) => name !== '')?.name ?? '', replicas }]
    })
    return { nodes, differences }
  }

  #own(id: EntityId): Found {
    const entity = this.#init.state.entities.get(id)
    return entity === undefined ? MISSING : found(entity.entry, this.#init.state.shownNow(entity) === 'active')
  }

  async #statesOn(peer: NodeId, ids: readonly EntityId[]): Promise<ReadonlyMap<EntityId, Found>> {
    const states = new Map<EntityId, Found>()
    await pipeline(ids.values(), async (id) => {
      states.set(id, foundIn(this.#init.state, await this.#init.fetcher.peek(id, peer, TIMEOUT_MS)))
    })
    return states
  }

  /** Resolves with undefined if the peer does not answer in time. */
  async #answerOf<T>(peer: NodeId, answer: Promise<T>): Promise<T | undefined> {
    const { clock, log } = this.#init
    try {
      return await inTime(clock, ANSWERS_TIMEOUT_MS, answer)
    } catch (error) {
      log.debug('comparison failed', { peer, error })
      return undefined
    }
  }
}

/** A peer also sends the heartbeat of an instance that is out of routing. Rules are compared elsewhere, so ours stand for its own. */
const foundIn = ({ unrouted }: RegistryState, [delta, beat]: readonly Delta[]): Found =>
  delta?.kind === 'entry' ? found(delta.entry, beat !== undefined && !unrouted.has(delta.entry)) : MISSING

const found = (entry: Entry, isActive: boolean): Found => {
  const { timeMs, hash } = itemOf(entry)
  const common = { changedAtMs: timeMs, hash }
  if (entry.kind === 'tombstone') return { ...common, status: 'deregistered', name: '' }
  if (entry.kind === 'developer') return { ...common, status: 'registered', name: entry.profile.name }
  if (entry.kind === 'service') return { ...common, status: 'registered', name: entry.name }
  return { ...common, status: isActive ? 'active' : 'inactive', name: entry.name }
}

const isSame = (a: Found, b: Found): boolean => a.status === b.status && equalBytes(a.hash, b.hash)
