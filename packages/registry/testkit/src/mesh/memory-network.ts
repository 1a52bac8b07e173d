import type { Clock, Random } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import { drawDelayMs, type LinkFaults, NO_FAULTS } from './link-faults.ts'
import { MemoryMesh, type MemoryMeshInit } from './memory-mesh.ts'
import type { Broadcast, Link, MemoryWire, WirePeer, WireRequest } from './memory-wire.ts'

export interface MemoryMeshNetworkInit {
  readonly clock: Clock
  readonly random: Random
  /** Faults of all links without a `setLink` call. Default: a delay of one millisecond, no losses. */
  readonly faults?: Partial<LinkFaults>
  /** Time until both ends notice a cut link, in milliseconds. Default 15 000, like the pings of the real mesh. */
  readonly lossDetectMs?: number
  /** Interval of each node's dial loop in milliseconds, ± half. Default 1 000. */
  readonly redialMs?: number
  /** Maximum broadcasts in flight per link and direction; further ones are dropped. Default 10 000. */
  readonly linkQueueMax?: number
}

/**
 * Simulates a network of nodes in one process.
 *
 * All events go through `clock.schedule` and all choices through `random`, so a seed determines the whole history.
 * Links behave like connections. Nodes dial until one is open, broadcasts are forwarded between neighbors, cuts are
 * noticed late, and messages in flight on a broken link are lost.
 *
 * Rejected alternative: delivering broadcasts to all nodes directly. It would hide how validation results affect
 * forwarding.
 */
export class MemoryMeshNetwork implements MemoryWire {
  readonly clock: Clock
  readonly #random: Random
  readonly #init: Required<Omit<MemoryMeshNetworkInit, 'faults' | 'clock' | 'random'>>
  readonly #nodes = new Map<string, WirePeer>()
  readonly #links = new Map<string, Link>()
  readonly #inFlight = new Map<string, number>()
  readonly #linkFaults = new Map<string, LinkFaults>()
  readonly #cuts = new Set<string>()
  #faults: LinkFaults
  #groups: readonly ReadonlySet<NodeId>[] = []
  #topicsBlocked = false

  constructor(init: MemoryMeshNetworkInit) {
    this.clock = init.clock
    this.#random = init.random
    this.#faults = { ...NO_FAULTS, ...init.faults }
    this.#init = {
      lossDetectMs: init.lossDetectMs ?? 15_000,
      redialMs: init.redialMs ?? 1_000,
      linkQueueMax: init.linkQueueMax ?? 10_000,
    }
  }

  /** Creates a node of this network without starting it. */
  createMesh(init: MemoryMeshInit): MemoryMesh {
    return new MemoryMesh(this, init)
  }

  /** Changes the faults of all links without a `setLink` call. */
  setFaults(faults: Partial<LinkFaults>): void {
    this.#faults = { ...this.#faults, ...faults }
  }

  /** Sets the faults of the link between two nodes in both directions. */
  setLink(a: NodeId, b: NodeId, faults: Partial<LinkFaults>): void {
    this.#linkFaults.set(pairOf(a, b), { ...this.#faultsOf(a, b), ...faults })
  }

  /** Drops all broadcasts while connections and requests continue. */
  blockTopics(blocked: boolean): void {
    this.#topicsBlocked = blocked
  }

  /**
   * Partitions the network: nodes of different groups cannot reach each other. Nodes in no group form another group.
   */
  partition(...groups: readonly (readonly NodeId[])[]): void {
    this.#groups = groups.map((group) => new Set(group))
    this.#detectCutsLater()
  }

  /** Cuts one link until `reconnect` or `heal` is called. */
  cut(a: NodeId, b: NodeId): void {
    this.#cuts.add(pairOf(a, b))
    this.#detectCutsLater()
  }

  reconnect(a: NodeId, b: NodeId): void {
    this.#cuts.delete(pairOf(a, b))
  }

  /** Ends all cuts and partitions. Nodes reconnect by their dial loops. */
  heal(): void {
    this.#cuts.clear()
    this.#groups = []
  }

  redialDelayMs(): number {
    return this.#init.redialMs * (0.5 + this.#random.next())
  }

  attach(peer: WirePeer): void {
    if (this.#nodes.has(peer.name)) throw new Error(`a node named ${peer.name} is already running in this network`)
    this.#nodes.set(peer.name, peer)
  }

  detach(peer: WirePeer): void {
    this.#nodes.delete(peer.name)
    for (const link of this.#links.values()) {
      if (!link.ends.includes(peer.nodeId)) continue
      if (this.#reaches(...link.ends)) this.close(link)
      else this.clock.schedule(this.#init.lossDetectMs, () => this.close(link))
    }
  }

  nodeAt(address: string): NodeId | undefined {
    return this.#nodes.get(partsOf(address)[0])?.nodeId
  }

  dial(from: WirePeer, address: string): void {
    const [name, expectedId] = partsOf(address)
    const to = this.#nodes.get(name)
    if (to === undefined || to === from || (expectedId !== undefined && expectedId !== to.nodeId)) return
    if (from.holds(to.nodeId)) return
    this.#later(from.nodeId, to.nodeId, () => void this.#introduce(from, to))
  }

  /** Opens a link if both ends accept each other's certificate, as in the real mesh. */
  async #introduce(from: WirePeer, to: WirePeer): Promise<void> {
    const isPossible = (): boolean => this.#running(from) && this.#running(to) && this.#reaches(from.nodeId, to.nodeId)
    if (!isPossible()) return
    const admitted = await Promise.all([
      to.admits(from.nodeId, from.certificate),
      from.admits(to.nodeId, to.certificate),
    ])
    if (admitted.every(Boolean) && isPossible()) this.#connect(from, to)
  }

  broadcast(link: Link, from: NodeId, to: NodeId, broadcast: Broadcast): boolean {
    const faults = this.#faultsOf(from, to)
    const direction = `${from}>${to}`
    const inFlight = this.#inFlight.get(direction) ?? 0
    if (inFlight >= this.#init.linkQueueMax) return false
    if (this.#topicsBlocked || this.#random.next() < faults.lossRatio) return true
    const copies = this.#random.next() < faults.duplicateRatio ? 2 : 1
    this.#inFlight.set(direction, inFlight + copies)
    for (let copy = 0; copy < copies; copy++) {
      this.#later(from, to, () => {
        this.#inFlight.set(direction, (this.#inFlight.get(direction) ?? 1) - 1)
        if (this.#carries(link)) this.#node(to)?.receive(broadcast, from)
      })
    }
    return true
  }

  request(link: Link, from: NodeId, to: NodeId, request: WireRequest): void {
    const lossRatio = this.#faultsOf(from, to).requestLossRatio
    if (this.#random.next() < lossRatio) return
    this.#later(from, to, () => {
      const peer = this.#node(to)
      if (peer === undefined || !this.#carries(link)) return
      void peer.answer(request.protocol, request.body, from).then((answer) => {
        if (!this.#carries(link) || this.#random.next() < lossRatio) return
        this.#later(to, from, () => {
          if (this.#carries(link)) request.onAnswer(answer)
        })
      })
    })
  }

  #connect(from: WirePeer, to: WirePeer): void {
    const pair = pairOf(from.nodeId, to.nodeId)
    const old = this.#links.get(pair)
    if (old !== undefined) {
      if (from.holds(to.nodeId) || !old.established) return
      // The dialing node no longer has this link, so it is a new process and its old connection is dead.
      this.close(old)
    }
    const link: Link = { ends: [from.nodeId, to.nodeId], open: true, established: false }
    this.#links.set(pair, link)
    to.linkOpened(from.nodeId, link)
    this.#later(to.nodeId, from.nodeId, () => {
      if (!link.open || !this.#running(from)) return
      link.established = true
      from.linkOpened(to.nodeId, link)
    })
  }

  #later(from: NodeId, to: NodeId, deliver: () => void): void {
    this.clock.schedule(drawDelayMs(this.#faultsOf(from, to), this.#random), deliver)
  }

  #detectCutsLater(): void {
    this.clock.schedule(this.#init.lossDetectMs, () => {
      for (const link of this.#links.values()) if (!this.#reaches(...link.ends)) this.close(link)
    })
  }

  /** Closes a link. Each running end is notified after one delay. */
  close(link: Link): void {
    if (!link.open) return
    const [a, b] = link.ends
    link.open = false
    this.#links.delete(pairOf(a, b))
    this.#later(a, b, () => this.#node(b)?.linkClosed(a, link))
    this.#later(b, a, () => this.#node(a)?.linkClosed(b, link))
  }

  #faultsOf(a: NodeId, b: NodeId): LinkFaults {
    return this.#linkFaults.get(pairOf(a, b)) ?? this.#faults
  }

  #carries(link: Link): boolean {
    return link.open && this.#reaches(...link.ends)
  }

  #reaches(a: NodeId, b: NodeId): boolean {
    if (this.#cuts.has(pairOf(a, b))) return false
    return this.#groupOf(a) === this.#groupOf(b)
  }

  #groupOf(node: NodeId): number {
    return this.#groups.findIndex((group) => group.has(node))
  }

  #running(peer: WirePeer): boolean {
    return this.#nodes.get(peer.name) === peer
  }

  #node(id: NodeId): WirePeer | undefined {
    for (const peer of this.#nodes.values()) if (peer.nodeId === id) return peer
    return undefined
  }
}

const pairOf = (a: NodeId, b: NodeId): string => (a < b ? `${a}+${b}` : `${b}+${a}`)

const partsOf = (address: string): [name: string, id: string | undefined] => {
  const [, name, id] = /^\/memory\/([^/]+)(?:\/p2p\/([^/]+))?$/.exec(address) ?? []
  if (name === undefined) throw new Error(`invalid address ${address}: expected /memory/<name>`)
  return [name, id]
}
