/** Entities that send beats automatically while time passes in a cluster. */
import type { BeatForm, EntityId } from '@rollcall/protocol'
import { documentedBeat, nativeBeat, zyndBeat } from './beats.ts'
import type { Cluster } from './cluster.ts'
import { type Owner, ownerOf } from './keys.ts'
import type { BeatAnswered, TestNode } from './node.ts'
import { registration } from './operations.ts'
import { unwrap } from './unwrap.ts'

let sessions = 0

/** Returns a session id greater than all previous ones. */
export const newSession = (): number => ++sessions

export class Client {
  readonly owner: Owner
  readonly cluster: Cluster
  node: TestNode
  sessionId = newSession()
  form: BeatForm = 'native'
  /** Difference between its clock and the test time. */
  offsetMs = 0
  readonly address: string

  constructor(init: {
    readonly cluster: Cluster
    readonly node: TestNode
    readonly owner?: Owner
    readonly address?: string
  }) {
    this.cluster = init.cluster
    this.node = init.node
    this.owner = init.owner ?? ownerOf('e')
    this.address = init.address ?? 'client'
  }

  get id(): EntityId {
    return this.owner.id
  }

  get nowMs(): number {
    return this.cluster.time.wallMs + this.offsetMs
  }

  register(name?: string): void {
    const operation = registration(this.owner, this.nowMs, name === undefined ? {} : { name })
    unwrap(this.node.operation({ type: 'register', operation }))
  }

  /** Sends a beat to the node of the current session. */
  beat(): BeatAnswered {
    const { owner, node, nowMs, sessionId, address } = this
    const beat =
      this.form === 'native'
        ? nativeBeat(owner, node.id, nowMs)
        : this.form === 'zynd'
          ? zyndBeat(owner, nowMs)
          : documentedBeat(owner, nowMs)
    return node.beat(owner.id, beat, { sessionId, address })
  }

  /** Starts a new session, optionally at another node. */
  connect(node: TestNode = this.node): void {
    this.node = node
    this.sessionId = newSession()
  }
}

/** Creates a cluster with one registered entity that all nodes know. */
export const clusterWith = (cluster: Cluster): Client => {
  const client = new Client({ cluster, node: cluster.at(0) })
  client.register()
  cluster.syncAll()
  cluster.tellStatus()
  return client
}

/** Advances time while `clients` send a beat to their nodes every interval. */
export const passBeating = (
  cluster: Cluster,
  ms: number,
  clients: readonly Client[],
  each: () => void = () => undefined,
): void => {
  const { intervalMs } = cluster.settings
  const startMs = cluster.time.monotonicMs
  let beaten = 0
  cluster.pass(ms, () => {
    const due = Math.floor((cluster.time.monotonicMs - startMs) / intervalMs)
    if (due > beaten) for (const client of clients) if (cluster.isUp(client.node)) client.beat()
    beaten = due
    each()
  })
}
