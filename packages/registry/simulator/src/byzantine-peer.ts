/**
 * Simulated Byzantine peer that attacks the cluster at random times. With a valid certificate it takes part in the mesh and
 * answers every sync as if both sides held the same entries. With a certificate of another cluster it must get no connection.
 */
import type { MeshHandlers } from '@rollcall/core'
import {
  type Beat,
  deltaLayout,
  type EntityId,
  encode,
  encodeReport,
  type MemberSigner,
  type NodeId,
  nodeIdOf,
  type Report,
} from '@rollcall/protocol'
import type { MemoryMesh, SeededRandom } from '@rollcall/testkit'
import { ALL_ATTACKS, type Attack, type AttackKind, type SubmittedRequest } from './byzantine/attacks.ts'
import { GossipArchive } from './byzantine/gossip-archive.ts'
import { AGREEING_REPORT } from './byzantine/reports.ts'
import { pick, waitMs } from './random.ts'
import { submit } from './workload/submit.ts'
import type { World } from './world/world.ts'

const SKIP = 0
/** Time for which the peer repeats a false report. */
const LIE_MS = 3_000
const REQUEST = { timeoutMs: 5_000, maxResponseBytes: 1_000_000 }

export class ByzantinePeer {
  readonly name: string
  readonly id: NodeId
  readonly #world: World
  readonly #signer: MemberSigner
  readonly #random: SeededRandom
  readonly #attacks: readonly AttackKind[]
  readonly #gossip = new GossipArchive()
  readonly #mesh: MemoryMesh
  #report = AGREEING_REPORT
  #number = 0
  #isOver = false

  constructor(world: World, name: string, attacks: readonly AttackKind[], cluster?: string) {
    this.#world = world
    this.#attacks = attacks
    this.name = name
    this.#signer = world.keys.member(name, cluster)
    this.id = nodeIdOf(this.#signer.publicKey)
    this.#random = world.random.split(name)
    const join = world.nodes.map((node) => `/memory/${node.name}`)
    this.#mesh = world.network.createMesh({
      nodeId: this.id,
      name: this.name,
      certificate: this.#signer.certificate,
      join,
    })
    world.trace.name(this.id, this.name)
  }

  begin(): void {
    void this.#mesh.start(this.#handlers())
    this.#next()
  }

  end(): void {
    this.#isOver = true
    void this.#mesh.stop()
  }

  /** Nodes that accepted a connection from this peer. */
  get links(): readonly NodeId[] {
    return this.#mesh.connectedPeers()
  }

  /** Runs one attack now. Does nothing if the gossip seen so far does not contain the data it needs. */
  attack(kind: AttackKind): void {
    this.#gossip.read(this.#world.network.sent)
    const { settings, network } = this.#world
    const attack = ALL_ATTACKS[kind]({
      signer: this.#signer,
      nodes: this.#world.nodes.map(({ id }) => id),
      gossip: this.#gossip,
      sent: network.sent,
      requests: this.#world.ledger.requests,
      nowMs: this.#world.nowMs(),
      random: this.#random,
      skewMs: settings.skewMs,
      thresholdMs: settings.thresholdMs,
      newestBeats: this.#captured(),
      trueMs: this.#world.trueMs(),
      number: ++this.#number,
    })
    if (attack === undefined) return
    this.#world.tally.fault(`attack_${kind}`)
    this.#send(kind, attack)
  }

  #captured(): ReadonlyMap<EntityId, Beat> {
    const newestBeats = new Map<EntityId, Beat>()
    for (const { id } of this.#world.entities()) {
      const newest = this.#world.ledger.newest(id)
      if (newest !== undefined) newestBeats.set(id, newest.beat)
    }
    return newestBeats
  }

  #next(): void {
    if (this.#attacks.length === 0) return
    this.#world.after(waitMs(this.#random, this.#world.plan.faults.attackEveryMs), () => {
      if (this.#isOver) return
      this.attack(pick(this.#random, this.#attacks))
      this.#next()
    })
  }

  #send(kind: AttackKind, attack: Attack): void {
    if (attack.way === 'request') return this.#submit(attack.request)
    if (attack.way === 'report') return this.#lie(attack.report)
    const about =
      attack.way === 'raw' || attack.about === undefined ? '' : ` about ${this.#world.trace.of(attack.about)}`
    this.#world.trace.line('attack', this.name, `${kind}${about}`)
    if (attack.way === 'gossip') this.#mesh.publish(attack.topic, attack.bytes)
    else {
      const peers = this.#mesh.connectedPeers()
      if (peers.length === 0) return
      const peer = pick(this.#random, peers)
      const body =
        attack.way === 'raw' ? attack.body : encode(['deltas', attack.deltas.map((delta) => deltaLayout(delta))])
      // The response does not matter: the checkers detect an attack that succeeds.
      this.#mesh.request(peer, '/rollcall/sync/1', body, REQUEST).catch((error: unknown) => error)
    }
    if (attack.way !== 'raw' && attack.about !== undefined) {
      const { about: id } = attack
      this.#world.notify('attacked', (watcher) => watcher.attacked?.(id, kind))
    }
  }

  #lie(report: Report): void {
    this.#world.trace.line('attack', this.name, `falseReport ${JSON.stringify(report)}`)
    this.#tell(report)
    this.#world.after(LIE_MS, () => this.#tell(AGREEING_REPORT))
  }

  #tell(report: Report): void {
    this.#report = report
    for (const peer of this.#mesh.connectedPeers())
      this.#mesh.request(peer, '/rollcall/report/1', encodeReport(report), REQUEST).catch((error: unknown) => error)
  }

  /** Submits a replayed request. The ledger does not record it, because no owner made it. */
  #submit({ id, operation, atMs }: SubmittedRequest): void {
    const world = this.#world
    const node = pick(this.#random, world.nodes)
    const ageMs = Math.round(world.nowMs() - atMs)
    world.trace.line(
      'attack',
      this.name,
      `oldRequest to ${node.name}: ${operation.kind} of ${world.trace.of(id)}, ${ageMs} ms old`,
    )
    void submit(node, id, operation)
  }

  #handlers(): MeshHandlers {
    return {
      admits: () => Promise.resolve(true),
      onMessage: () => Promise.resolve('accept'),
      onRequest: (protocol, body) => {
        if (protocol === '/rollcall/report/1') return Promise.resolve(encodeReport(this.#report))
        if (protocol !== '/rollcall/sync/1') return Promise.resolve(this.#random.bytes(20))
        // Claims to hold the same entries and no beats (L7).
        const isForBeats = Buffer.from(body).includes('beats')
        return Promise.resolve(encode(isForBeats ? ['page', []] : ['hello', [[null, SKIP]], null]))
      },
      onPeerConnected: () => undefined,
      onPeerDisconnected: () => undefined,
    }
  }
}
