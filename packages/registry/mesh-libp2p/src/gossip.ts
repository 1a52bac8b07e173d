import { createHash } from 'node:crypto'
import {
  type GossipSub,
  type GossipsubOpts,
  gossipsub,
  type Message,
  StrictNoSign,
  TopicValidatorResult,
} from '@libp2p/gossipsub'
import { createTopicScoreParams } from '@libp2p/gossipsub/score'
import { type Log, type MeshHandlers, type Metrics, TOPICS, type Topic, type ValidationResult } from '@rollcall/core'
import { LIMITS, type NodeId, parseNodeId } from '@rollcall/protocol'
import {
  BEHAVIOR_THRESHOLD,
  FORWARDING,
  GOSSIP_FRAME_BYTES_MAX,
  GOSSIP_PEER_BUFFER_BYTES_MAX,
  type MeshLimits,
  REJECT_DECAY,
  REJECT_WEIGHT,
  SEEN_MS,
} from './settings.ts'

const VERDICTS: Record<ValidationResult, TopicValidatorResult> = {
  accept: TopicValidatorResult.Accept,
  ignore: TopicValidatorResult.Ignore,
  reject: TopicValidatorResult.Reject,
}

/**
 * Configures gossipsub for a private cluster. Messages have no gossipsub signature (StrictNoSign), because their
 * content is signed. Duplicates are dropped before any verification.
 */
export const gossipService = () => gossipsub(gossipOptions())

/** Only rejected messages lower the score. The defaults would also penalize slow, new and co-located peers. */
const topicScore = {
  topicWeight: 1,
  timeInMeshWeight: 0,
  firstMessageDeliveriesWeight: 0,
  meshMessageDeliveriesWeight: 0,
  meshFailurePenaltyWeight: 0,
  invalidMessageDeliveriesWeight: REJECT_WEIGHT,
  invalidMessageDeliveriesDecay: REJECT_DECAY,
}

const gossipOptions = (): Partial<GossipsubOpts> => ({
  globalSignaturePolicy: StrictNoSign,
  msgIdFn: messageId,
  allowedTopics: [...TOPICS],
  allowPublishToZeroTopicPeers: true,
  ignoreDuplicatePublishError: true,
  fallbackToFloodsub: false,
  doPX: false,
  maxInboundDataLength: GOSSIP_FRAME_BYTES_MAX,
  maxOutboundBufferSize: GOSSIP_PEER_BUFFER_BYTES_MAX,
  seenTTL: SEEN_MS,
  ...FORWARDING,
  scoreParams: {
    // Nodes behind a Docker bridge or NAT share one address (G5).
    IPColocationFactorWeight: 0,
    behaviourPenaltyThreshold: BEHAVIOR_THRESHOLD,
    topics: Object.fromEntries(TOPICS.map((topic) => [topic, createTopicScoreParams(topicScore)])),
  },
})

/** Returns the first 20 bytes of SHA-256 over topic, zero byte and data. Equal data on two topics has two ids. */
const messageId = (message: Message): Uint8Array =>
  createHash('sha256').update(message.topic).update('\0').update(message.data).digest().subarray(0, 20)

export interface GossipInit {
  readonly limits: MeshLimits
  readonly log: Log
  readonly metrics: Metrics
}

/** Broadcasts on the topics of the mesh port. Bounds outgoing and incoming messages; drops and counts the excess. */
export class Gossip {
  readonly #pubsub: GossipSub
  readonly #init: GossipInit
  readonly #outboundStreams: ReadonlyMap<string, unknown>
  #open = false
  #publishing = 0
  #validating = 0
  readonly #validatingByPeer = new Map<NodeId, number>()

  constructor(pubsub: GossipSub, init: GossipInit) {
    this.#pubsub = pubsub
    this.#init = init
    const streams: unknown = Reflect.get(pubsub, 'streamsOutbound')
    if (!(streams instanceof Map)) throw new Error('unsupported gossipsub version: streamsOutbound is not a Map')
    this.#outboundStreams = streams
  }

  /** Subscribes to all topics. Call it after libp2p has started. */
  open(onMessage: MeshHandlers['onMessage']): void {
    for (const topic of TOPICS) {
      this.#pubsub.topicValidators.set(topic, (from, message) => this.#validate(topic, message.data, from, onMessage))
      this.#pubsub.subscribe(topic)
    }
    this.#open = true
  }

  /**
   * Holds messages back from all other peers. A low score would do that too, but gossipsub caches scores, and would shun a new member
   * for a minute. This relies on internals, and throws if those change.
   */
  sendOnlyTo(serves: (peer: NodeId) => boolean): void {
    const send: unknown = Reflect.get(this.#pubsub, 'sendRpc')
    if (typeof send !== 'function') throw new Error('unsupported gossipsub version: sendRpc not found')
    Reflect.set(this.#pubsub, 'sendRpc', (peer: NodeId, rpc: object): unknown =>
      send.call(this.#pubsub, peer, serves(peer) ? rpc : { ...rpc, messages: [] }),
    )
  }

  close(): void {
    this.#open = false
  }

  publish(topic: Topic, message: Uint8Array): void {
    const reason = this.#dropReason(message)
    if (reason !== undefined) {
      this.#init.metrics.count('dropped_total', { queue: 'mesh', reason: reason })
      return
    }
    this.#publishing++
    // gossipsub keeps the bytes for peers that request them, and the caller may reuse its buffer.
    this.#pubsub
      .publish(topic, message.slice())
      .catch((error: unknown) => {
        this.#init.metrics.count('dropped_total', { queue: 'mesh', reason: 'failed' })
        this.#init.log.warn('publish failed', { topic, error: String(error) })
      })
      .finally(() => {
        this.#publishing--
      })
  }

  /** Returns the peers that receive broadcasts: subscribed to every topic, with an outbound stream from this node. */
  reachable(): ReadonlySet<NodeId> {
    const [first, ...others] = TOPICS.map((topic) => new Set(this.#pubsub.getSubscribers(topic).map(String)))
    const ids = [...(first ?? [])].filter((id) => others.every((subscribers) => subscribers.has(id)))
    return new Set(ids.flatMap((id) => (this.#outboundStreams.has(id) ? (parseNodeId(id) ?? []) : [])))
  }

  /** Calls `listener` whenever `reachable` may have changed. */
  onChange(listener: () => void): void {
    this.#pubsub.addEventListener('subscription-change', listener)
    this.#pubsub.addEventListener('gossipsub:graft', listener)
  }

  #dropReason(message: Uint8Array): string | undefined {
    if (!this.#open) return 'stopped'
    if (message.byteLength > LIMITS.gossipBytesMax) return 'oversize'
    return this.#publishing >= this.#init.limits.publishQueueMax ? 'full' : undefined
  }

  async #validate(
    topic: Topic,
    data: Uint8Array,
    from: { toString(): string },
    onMessage: MeshHandlers['onMessage'],
  ): Promise<TopicValidatorResult> {
    const peer = parseNodeId(from.toString())
    if (peer === undefined || data.byteLength > LIMITS.gossipBytesMax) return TopicValidatorResult.Reject
    if (!this.#open) return TopicValidatorResult.Ignore
    const ofPeer = this.#validatingByPeer.get(peer) ?? 0
    // A peer uses at most as many slots as it leaves free, so a flood does not exclude the messages of others (G7).
    if (ofPeer >= this.#init.limits.validationsMax - this.#validating) {
      this.#init.metrics.count('dropped_total', { queue: 'mesh_in', reason: 'full' })
      return TopicValidatorResult.Ignore
    }
    this.#count(peer, 1)
    try {
      return VERDICTS[await onMessage(topic, data, peer)]
    } catch (error) {
      this.#init.log.error('message validation failed; the message is ignored', {
        topic,
        from: peer,
        error: String(error),
      })
      return TopicValidatorResult.Ignore
    } finally {
      this.#count(peer, -1)
    }
  }

  #count(peer: NodeId, change: 1 | -1): void {
    const ofPeer = (this.#validatingByPeer.get(peer) ?? 0) + change
    this.#validating += change
    if (ofPeer === 0) this.#validatingByPeer.delete(peer)
    else this.#validatingByPeer.set(peer, ofPeer)
  }
}
