/**
 * Bounded queues of events for the engine, one each for clients, peers and timers. Each step takes a batch of both
 * clients and peers, so thousands of deaths announced by a peer cannot delay heartbeats, and vice versa.
 *
 * A timer waits for all events before it: no lease may expire while its heartbeat is queued.
 */
import type { RegistryInput } from '@rollcall/core'

/** Maximum events per queue in one step, and deltas or as much other work. They bound the time that a step blocks the event loop. */
const BATCH_EVENTS_MAX = 256
const BATCH_DELTAS_MAX = 32

/** Queues to wait for: `both` are clients and peers. Entries fetched on request are in the clients' queue. */
export type QueueSelection = 'both' | 'clients' | 'timers'

type Queue = 'clients' | 'peers' | 'timers'

/** Number of events per queue up to some moment. */
type Count = Record<Queue, number>

export class Inbox {
  readonly #max: number
  readonly #workOf: (event: RegistryInput) => number
  #clients: RegistryInput[] = []
  #peers: RegistryInput[] = []
  #timers: { readonly event: RegistryInput; readonly after: Count }[] = []
  readonly #added: Count = { clients: 0, peers: 0, timers: 0 }
  readonly #taken: Count = { clients: 0, peers: 0, timers: 0 }
  readonly #done: Count = { clients: 0, peers: 0, timers: 0 }
  /** Callers that wait until the events up to a certain count are processed. */
  #barriers: { readonly upTo: Count; readonly resolve: () => void }[] = []

  /**
   * `max`: maximum events per queue. Statuses and ends of syncs may exceed it up to twice, behind the deltas of peers.
   * `workOf`: the number of deltas whose processing takes as long as the event.
   */
  constructor(max: number, workOf: (event: RegistryInput) => number) {
    this.#max = max
    this.#workOf = workOf
  }

  get length(): number {
    return this.#clients.length + this.#peers.length + this.#timers.length
  }

  /** Returns false if the queue is full. */
  add(event: RegistryInput): boolean {
    switch (queueOf(event)) {
      case 'timers':
        if (this.#timers.length >= this.#max) return false
        this.#timers.push({ event, after: { ...this.#added, timers: 0 } })
        this.#added.timers++
        return true
      case 'peers':
        // While store writes fail, deltas pile up. Statuses must still be accepted, or live peers would appear dead.
        if (this.#peers.length >= (event.type === 'deltas' ? this.#max : 2 * this.#max)) return false
        this.#peers.push(event)
        this.#added.peers++
        return true
      case 'clients':
        if (this.#clients.length >= this.#max) return false
        this.#clients.push(event)
        this.#added.clients++
        return true
    }
  }

  /**
   * Removes and returns the events of the next step. Pass them to `done` once they are processed. The queues are replaced,
   * because V8 keeps what an old array contained before it grew until the next full collection.
   */
  take(): RegistryInput[] {
    const peers = batchLength(this.#peers, this.#workOf)
    const clients = batchLength(this.#clients, this.#workOf)
    const events = [...this.#peers.slice(0, peers), ...this.#clients.slice(0, clients)]
    this.#peers = this.#peers.slice(peers)
    this.#clients = this.#clients.slice(clients)
    this.#taken.peers += peers
    this.#taken.clients += clients
    return [...events, ...this.#takeDueTimers()]
  }

  #takeDueTimers(): RegistryInput[] {
    const early = this.#timers.findIndex(({ after }) => !isReached(this.#taken, after))
    const due = early < 0 ? this.#timers.length : early
    return this.#timers.splice(0, Math.min(due, BATCH_EVENTS_MAX)).map(({ event }) => event)
  }

  /** Marks events returned by `take` as processed. */
  done(events: readonly RegistryInput[]): void {
    for (const event of events) this.#done[queueOf(event)]++
    const isOver = ({ upTo }: { readonly upTo: Count }): boolean => isReached(this.#done, upTo)
    for (const { resolve } of this.#barriers.filter(isOver)) resolve()
    this.#barriers = this.#barriers.filter((barrier) => !isOver(barrier))
  }

  /** Resolves when all events added to these queues before this call are processed. */
  settled(queues: QueueSelection): Promise<void> {
    const { clients, peers, timers } = this.#added
    const upTo =
      queues === 'timers'
        ? { clients: 0, peers: 0, timers }
        : { clients, peers: queues === 'both' ? peers : 0, timers: 0 }
    if (isReached(this.#done, upTo)) return Promise.resolve()
    return new Promise((resolve) => this.#barriers.push({ upTo, resolve }))
  }

  /** Discards all queued events and returns their number. */
  clear(): number {
    const { length } = this
    this.#clients = []
    this.#peers = []
    this.#timers = []
    return length
  }
}

const isReached = (count: Count, upTo: Count): boolean =>
  count.clients >= upTo.clients && count.peers >= upTo.peers && count.timers >= upTo.timers

const queueOf = (event: RegistryInput): Queue => {
  switch (event.type) {
    case 'deltas':
      return event.source === 'fetch' ? 'clients' : 'peers'
    case 'status':
    case 'report':
    case 'duplicate_node':
    case 'new_key':
    case 'synced':
    case 'ready':
    case 'drop_dormant':
      return 'peers'
    case 'tick':
    case 'flush':
      return 'timers'
    default:
      return 'clients'
  }
}

/**
 * Returns the number of events that form the next batch of a queue. A step announces each entity once, so a
 * deregistration ends the batch. It is then announced whatever its owner does next.
 */
const batchLength = (queue: readonly RegistryInput[], workOf: (event: RegistryInput) => number): number => {
  let deltas = 0
  for (const [i, event] of queue.entries()) {
    deltas += workOf(event)
    if (deltas > BATCH_DELTAS_MAX && i > 0) return i
    if (event.type === 'deregister' || i === BATCH_EVENTS_MAX - 1) return i + 1
  }
  return queue.length
}
