/**
 * Publishes registry events and node activity to the activity sockets: searches, heartbeats, name lookups and peer
 * connections (zynd-wire.md §7). Each frame is serialized once for all sockets. Without subscribers, the bus does no work.
 *
 * Heartbeats are sampled, because a busy node receives thousands per second.
 */
import type { Clock, ClusterNodeView, EntityView, Metrics, Registry } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import type { EntityId, NodeId, Status } from '@rollcall/protocol'
import { registryId } from '../views/entity-view.ts'
import { type ActivityFrame, framesOf } from './activity-frames.ts'

/** Receives a frame as JSON. */
type Listener = (frame: string) => void

const PEERS_READ_EVERY_MS = 1_000
const HEARTBEATS_PER_SECOND = 20

interface BusInit {
  readonly clock: Clock
  readonly registry: Registry
  readonly metrics: Metrics
}

export class ActivityBus {
  readonly #init: BusInit
  readonly #listeners = new Set<Listener>()
  #connected: ReadonlyMap<NodeId, ClusterNodeView> = new Map()
  #cancelTick: (() => void) | undefined
  #endEvents: (() => void) | undefined
  #heartbeatsLeft = HEARTBEATS_PER_SECOND

  constructor(init: BusInit) {
    this.#init = init
  }

  /** Calls `listener` for every new frame. The listener must not throw. Returns a function that unsubscribes. */
  subscribe(listener: Listener): () => void {
    this.#listeners.add(listener)
    if (this.#listeners.size === 1) {
      this.#connected = this.#connectedPeers()
      this.#schedule()
      const { events, cluster } = this.#init.registry
      this.#endEvents = events.subscribe({
        listener: (event) => {
          for (const frame of framesOf(event, cluster.nodeId)) this.#send(frame)
        },
      })
    }
    return () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size > 0) return
      this.#endEvents?.()
      this.#cancelTick?.()
      this.#cancelTick = undefined
    }
  }

  /** Leaves out the query: it shows what somebody works on, and every reader gets this frame. */
  searched(found: number, latencyMs: number): void {
    this.#publish('search_outgoing', () => ({ result_count: found, latency_ms: latencyMs, direction: 'outgoing' }))
  }

  nameResolved({ id, fqan, record }: EntityView): void {
    this.#publish('name_resolved', () => ({
      fqan,
      developer_id: record.developerId,
      entity_id: id,
      action: 'resolved',
    }))
  }

  /** Publishes an accepted heartbeat, up to the sampling limit. */
  heartbeat(id: EntityId, status: Status): void {
    if (this.#listeners.size === 0) return
    if (this.#heartbeatsLeft === 0) {
      this.#init.metrics.count('dropped_total', { queue: 'activity', reason: 'sampled' })
      return
    }
    this.#heartbeatsLeft--
    this.#publish('entity_heartbeat', () => ({ entity_id: id, status }))
  }

  #publish(type: string, data: () => ActivityFrame['data']): void {
    if (this.#listeners.size === 0) return
    this.#send({ type, timestamp: isoTime(this.#init.clock.wallMs()), data: data() })
  }

  #send(frame: ActivityFrame): void {
    const text = JSON.stringify(frame)
    for (const listener of this.#listeners) listener(text)
  }

  #schedule(): void {
    this.#cancelTick = this.#init.clock.schedule(PEERS_READ_EVERY_MS, () => {
      this.#heartbeatsLeft = HEARTBEATS_PER_SECOND
      this.#comparePeers()
      this.#schedule()
    })
  }

  // Polls the peers. A delay of one second is acceptable for a dashboard.
  #comparePeers(): void {
    const before = this.#connected
    const now = this.#connectedPeers()
    this.#connected = now
    for (const [id, peer] of now) if (!before.has(id)) this.#publish('peer_connected', () => peerData(peer))
    for (const [id, peer] of before) if (!now.has(id)) this.#publish('peer_disconnected', () => peerData(peer))
  }

  #connectedPeers(): ReadonlyMap<NodeId, ClusterNodeView> {
    const { nodes } = this.#init.registry.cluster.view()
    return new Map(nodes.filter((node) => !node.self && node.connected).map((node) => [node.id, node]))
  }
}

const peerData = ({ id, name, url }: ClusterNodeView): ActivityFrame['data'] => ({
  registry_id: registryId(id),
  name,
  address: url,
})
