/**
 * Running instance of an agent that behaves like the client library: it keeps a session with one node, sends a beat per interval
 * and changes to another node after failures. Partitions between nodes do not affect it.
 */
import type { Session } from '@rollcall/core'
import type { Beat, BeatOutcome, Status } from '@rollcall/protocol'
import type { SeededRandom } from '@rollcall/testkit'
import { LOST, type SimNode } from '../world/sim-node.ts'
import type { World } from '../world/world.ts'
import type { Agent } from './agent.ts'

const BACKOFF_MIN_MS = 1_000
/** Number of consecutive rejections after which the instance changes to another node. */
const REJECTIONS_MAX = 3

export interface InstanceInit {
  readonly world: World
  readonly agent: Agent
  readonly random: SeededRandom
  /** Maximum backoff between two attempts. */
  readonly backoffMaxMs: number
  /** Called when the instance stops because it was superseded or deregistered. */
  readonly onEnded: (why: string) => void
  readonly onUnknown: () => void
}

export class Instance {
  readonly #init: InstanceInit
  readonly #address: string
  #node: SimNode | undefined
  #run = 0
  #session: Session | undefined
  #nonce = ''
  #cancel: (() => void) | undefined
  #backoffMs = BACKOFF_MIN_MS
  #rejections = 0
  #isRunning = false

  constructor(init: InstanceInit, number: number) {
    this.#init = init
    this.#address = `10.0.${init.agent.number}.${number}`
  }

  get isRunning(): boolean {
    return this.#isRunning
  }

  get node(): SimNode | undefined {
    return this.#node
  }

  start(node: SimNode): void {
    this.#isRunning = true
    this.#connect(node)
  }

  /** Moves to another node. */
  roam(node: SimNode): void {
    if (!this.#isRunning || node === this.#node) return
    this.#leave()
    this.#connect(node)
  }

  /** Stops without a goodbye, as after a crash. */
  stop(): void {
    this.#isRunning = false
    this.#cancel?.()
    this.#leave()
  }

  /** Sends a goodbye and stops. Only the native form supports it. */
  goodbye(): void {
    if (this.#isRunning && this.#init.agent.beatForm === 'native') void this.#beat('inactive')
    this.stop()
  }

  #connect(node: SimNode): void {
    const { agent, random, world } = this.#init
    this.#cancel?.()
    this.#node = node
    const registry = node.runtime?.registry
    if (registry === undefined) return this.#tryAnotherNode()
    this.#run = node.run
    this.#nonce = Buffer.from(random.bytes(8)).toString('base64')
    const opened = registry.heartbeats.openSession({
      kind: agent.beatForm === 'native' ? 'native' : agent.beatForm,
      entities: [],
      onRevoked: (_, reason) => {
        // Deferred, because the callback runs within the step of the node.
        world.after(1, () => {
          if (this.#session === opened) this.#end(reason)
        })
      },
      onMoved: () => {
        world.after(1, () => {
          if (this.#session === opened) this.#tryAnotherNode()
        })
      },
    })
    this.#session = opened
    world.notify('connected', (watcher) => watcher.connected?.(node, agent.id))
    this.#beatLater()
    void this.#beat()
  }

  #leave(): void {
    const { world } = this.#init
    const [session, node, run] = [this.#session, this.#node, this.#run]
    this.#session = undefined
    // The node notices the closed socket with a short delay.
    if (session !== undefined)
      world.after(5, () => {
        if (node?.isUp === true && node.run === run) session.close()
      })
  }

  #end(why: string): void {
    this.stop()
    this.#init.onEnded(why)
  }

  #beatLater(): void {
    const { world, random } = this.#init
    const delayMs = world.settings.intervalMs * (0.95 + 0.1 * random.next())
    this.#cancel?.()
    this.#cancel = world.after(delayMs, () => {
      this.#beatLater()
      void this.#beat()
    })
  }

  async #beat(status: Status = 'active'): Promise<void> {
    const { agent, world } = this.#init
    const [node, session] = [this.#node, this.#session]
    if (node === undefined || session === undefined) return
    if (node.run !== this.#run) return this.#tryAnotherNode()
    const beat = agent.beat({ node: node.id, nonce: this.#nonce }, world.trueMs(), status)
    const outcome = await sendBeat(world, { node, agent, beat, session, address: this.#address })
    if (outcome === 'accepted' || outcome === 'duplicate') session.add(agent.id)
    // Ignore the outcome if the session has changed meanwhile.
    if (this.#session === session && this.#isRunning) this.#handleOutcome(outcome)
  }

  #handleOutcome(outcome: BeatOutcome | 'lost'): void {
    switch (outcome) {
      case 'accepted':
      case 'duplicate':
        this.#rejections = 0
        this.#backoffMs = BACKOFF_MIN_MS
        return
      case 'stale':
      case 'skew':
      case 'rate_limited':
        if (++this.#rejections >= REJECTIONS_MAX) this.#tryAnotherNode()
        return
      case 'deregistered':
        return this.#end('deregistered')
      case 'not_found':
        this.#init.onUnknown()
        return this.#tryAnotherNode()
      default:
        this.#tryAnotherNode()
    }
  }

  #tryAnotherNode(): void {
    const { world, random, backoffMaxMs } = this.#init
    this.#leave()
    this.#rejections = 0
    const delayMs = this.#backoffMs * (0.5 + random.next() / 2)
    this.#backoffMs = Math.min(2 * this.#backoffMs, backoffMaxMs)
    this.#cancel?.()
    this.#cancel = world.after(delayMs, () => {
      const others = world.nodes.filter((node) => node !== this.#node)
      const next = others[random.below(Math.max(1, others.length))] ?? this.#node
      if (next !== undefined) this.#connect(next)
    })
  }
}

/** Sends a beat to a node and records the outcome; `lost` if the node crashed before it responded. */
export const sendBeat = async (
  world: World,
  to: {
    readonly node: SimNode
    readonly agent: Agent
    readonly beat: Beat
    readonly session: Session
    readonly address: string
  },
): Promise<BeatOutcome | 'lost'> => {
  const { node, agent, beat, session, address } = to
  const counts = world.ledger.beatsOf(node)
  let noteOutcome: ((outcome: BeatOutcome) => void) | undefined
  const answer = await node.call((registry) => {
    counts.received++
    noteOutcome = world.ledger.received(agent.id, node, beat)
    return registry.heartbeats.receive(agent.id, beat, { requestId: 'beat', address, session })
  })
  if (answer !== LOST) noteOutcome?.(answer.outcome)
  const outcome = answer === LOST ? 'lost' : answer.outcome
  if (outcome === 'lost') counts.lost++
  else counts.answered++
  world.tally.action(`beat_${outcome}`)
  if (outcome === 'accepted') {
    world.ledger.accepted(agent.id, node, beat)
    world.notify('beatAccepted', (watcher) => watcher.beatAccepted?.(node, agent.id, beat.status))
  }
  if (world.trace.isOn) {
    const clock = `${beat.form} ${beat.status} ${Math.round(beat.timeMs - world.trueMs())} ms`
    world.trace.line('beat', node.name, `${agent.name} ${clock}: ${outcome}`)
  }
  return outcome
}
