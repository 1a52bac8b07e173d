/** Entities that exist on every node from the start, with valid signatures, written directly to the disks. */
import { putClock, putEntry, type StoreOp } from '@rollcall/core'
import { entryDelta, makeRecord } from '@rollcall/protocol'
import { MemoryDisk, SeededRandom } from '@rollcall/testkit'
import { Agent } from '../workload/agent.ts'
import { drawWords } from '../workload/words.ts'
import type { World } from '../world/world.ts'

const DAY_MS = 24 * 3_600_000
/** The entities were registered a week ago, within one day. */
const SINCE_MS = 7 * DAY_MS
const WRITE_MAX = 1_000

export class Population {
  readonly count: number
  readonly #world: World
  readonly #beganMs: number

  constructor(world: World, count: number) {
    this.#world = world
    this.count = count
    this.#beganMs = world.trueMs() - SINCE_MS
  }

  /** Returns entity `number`, the same on every call. Numbers from `count` on are not registered. */
  agent(number: number): Agent {
    const { keys } = this.#world
    return new Agent({
      keys,
      number,
      type: 'agent',
      form: 'native',
      beatForm: 'native',
      offsetMs: 0,
      developer: undefined,
    })
  }

  /** Returns the profile of an entity, different for each `edition`. */
  fields(number: number, edition = 'first'): { readonly summary: string; readonly tags: string[] } {
    const random = new SeededRandom(`${number} ${edition}`)
    return { summary: drawWords(random, 12).join(' '), tags: drawWords(random, 3) }
  }

  /** Writes all entities to the disks. The nodes must be down. */
  write(): void {
    const disk = new MemoryDisk()
    let batch: StoreOp[] = []
    for (let number = 0; number < this.count; number++) {
      batch.push(this.#row(number))
      if (batch.length < WRITE_MAX) continue
      disk.apply(batch)
      batch = []
    }
    disk.apply([...batch, putClock(this.#beganMs + DAY_MS)])
    for (const node of this.#world.nodes) node.restore(disk)
  }

  #row(number: number): StoreOp {
    const agent = this.agent(number)
    const wallMs = this.#beganMs + Math.floor((number * DAY_MS) / this.count)
    const record = makeRecord({
      id: agent.id,
      publicKey: agent.signer.publicKey,
      operations: [agent.registration(wallMs, this.fields(number))],
    })
    if (!record.ok) throw new Error(record.message)
    // Entities without any heartbeat expire after a day (B2).
    const [node] = this.#world.nodes
    if (node === undefined) throw new Error('the world has no nodes')
    const beat = agent.beat({ node: node.id, nonce: 'bm9uY2U=' }, wallMs + 1_000)
    return putEntry(entryDelta(record.value, beat))
  }
}
