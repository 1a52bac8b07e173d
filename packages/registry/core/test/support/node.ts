/** A registry state with a disk. Checks state and effects after every step. */
import {
  type CoreSettings,
  type Effects,
  queueVoid,
  type RegistryInput,
  RegistryState,
  readBeatRow,
  readClockRow,
  readEntryRow,
  readLinkRow,
  readMemberRow,
  restoreEntry,
  restoreMember,
  type Shown,
  step,
} from '@rollcall/core'
import {
  type Beat,
  decodeDecision,
  type EntityId,
  type Entry,
  type NodeId,
  type NodeStatus,
  parseNodeId,
  type Result,
  type Signer,
} from '@rollcall/protocol'
import { audit } from './audit.ts'
import { Disk } from './disk.ts'
import { checkEffects } from './effects.ts'
import type { NodeKey } from './keys.ts'
import { unwrap } from './unwrap.ts'

/** Test time, from which the clocks of all nodes are derived. */
export interface Time {
  wallMs: number
  monotonicMs: number
}

export const START_MS = 1_767_225_600_000

/** Monotonic clocks have fractions. These are exact in binary, so that sums can be compared. */
export const startOfTime = (): Time => ({ wallMs: START_MS, monotonicMs: 1_000.375 })

export interface TestNodeInit {
  readonly key: NodeKey
  readonly time: Time
  readonly settings: CoreSettings
  /** Difference between its system clock and the test time. */
  readonly offsetMs?: number
  readonly ready?: boolean
}

type Omitted<T> = T extends unknown ? Omit<T, 'token'> : never
type ActInput = Omitted<Extract<RegistryInput, { type: 'register' | 'update' | 'deregister' | 'developer' | 'name' }>>

export class TestNode {
  readonly id: NodeId
  readonly signer: Signer
  readonly settings: CoreSettings
  readonly time: Time
  offsetMs: number
  disk = new Disk()
  state: RegistryState
  /** Called after each step with its effects, once they are on disk. */
  onEffects: (effects: Effects) => void = () => undefined
  /** Called after each start from a disk. */
  onBoot: () => void = () => undefined
  #token = 0
  #sequence = 0

  constructor(init: TestNodeInit) {
    this.id = init.key.id
    this.signer = init.key.signer
    this.settings = init.settings
    this.time = init.time
    this.offsetMs = init.offsetMs ?? 0
    this.state = this.#emptyState(init.ready ?? true, 0)
  }

  /** Returns the time of its system clock. */
  get wallMs(): number {
    return this.time.wallMs + this.offsetMs
  }

  step(...events: readonly RegistryInput[]): Effects {
    const shownBefore = new Map<EntityId, Shown>([...this.state.entities].map(([id, { shown }]) => [id, shown]))
    const env = {
      wallMs: this.wallMs,
      monotonicMs: this.time.monotonicMs,
    }
    const effects = step(this.state, events, env)
    this.disk.write(effects.store, effects.durable)
    audit(this.state)
    checkEffects({ state: this.state, disk: this.disk, events, effects, shownBefore })
    this.onEffects(effects)
    return effects
  }

  tick(): Effects {
    return this.step({ type: 'tick' })
  }

  /** Applies an operation of an owner and returns the result. */
  operation(event: ActInput): Result<{ readonly id: EntityId; readonly timeMs: number }> {
    const token = ++this.#token
    const effects = this.step({ ...event, token } as RegistryInput)
    const answer = effects.answers.find((one) => one.token === token)
    if (answer?.kind !== 'operation') throw new Error('the operation was not answered')
    return answer.result
  }

  /** Applies a beat and returns the outcome. */
  beat(
    id: EntityId,
    beat: Beat,
    session: { readonly sessionId?: number; readonly address?: string } = {},
  ): BeatAnswered {
    const { sessionId = 1, address = 'here' } = session
    const token = ++this.#token
    const effects = this.step({ type: 'beat', token, id, beat, sessionId, address })
    const answer = effects.answers.find((one) => one.token === token)
    if (answer?.kind !== 'beat') throw new Error('the beat was not answered')
    return { outcome: answer.outcome, status: answer.status, effects }
  }

  shown(id: EntityId): Shown | undefined {
    return this.state.entities.get(id)?.shown
  }

  entry(id: EntityId): Entry | undefined {
    return this.state.entities.get(id)?.entry
  }

  digest(): string {
    return Buffer.from(this.state.items.fingerprint()).toString('hex')
  }

  /** Returns its current status message. */
  status(overrides: Partial<NodeStatus> = {}): NodeStatus {
    return {
      clockMs: Math.round(this.wallMs),
      run: this.state.run,
      sequence: ++this.#sequence,
      number: 0,
      name: 'a node',
      url: '',
      mode: 'full',
      version: '0.1.0',
      ready: this.state.ready,
      digest: this.state.items.fingerprint(),
      counts: this.state.counts,
      addresses: [],
      full: this.state.isFull,
      decisions: this.state.decisions.digest,
      audit: { ...this.state.auditHead, signature: new Uint8Array(64) },
      ...overrides,
    }
  }

  /** Crashes and restarts from the disk without the last `lost` batches, unless they were durable. */
  restart(lost = 0): void {
    this.disk.crash(lost)
    this.#boot()
  }

  /** Restarts from an older copy of its disk. */
  restore(disk: Disk): void {
    this.disk = disk.copy()
    this.#boot()
  }

  /** Restarts with an empty disk. By default it is ready, like a node that joins no cluster. */
  wipe(ready = true): void {
    this.disk = new Disk()
    this.state = this.#emptyState(ready, 0)
    this.onBoot()
  }

  #emptyState(ready: boolean, lastRun: number): RegistryState {
    const { monotonicMs } = this.time
    return new RegistryState({
      self: this.id,
      settings: this.settings,
      run: Math.max(Math.floor(this.wallMs), lastRun + 1),
      monotonicMs,
      ready,
    })
  }

  #boot(): void {
    const { monotonicMs } = this.time
    const clock = this.disk.get('meta', 'clock')
    this.state = this.#emptyState(true, clock === undefined ? 0 : unwrap(readClockRow(clock)))
    const rows = this.disk.scan('entry').map(([key, value]) => {
      const beat = this.disk.get('beat', key)
      return { ...unwrap(readEntryRow(value)), beat: beat && unwrap(readBeatRow(beat)) }
    })
    for (const row of rows) restoreEntry(this.state, row, this.wallMs)
    Array.from(this.state.restoreItems())
    for (const [key, value] of this.disk.scan('member')) {
      const id = parseNodeId(key)
      if (id === undefined) throw new Error(`invalid node id ${key}`)
      restoreMember(this.state, id, unwrap(readMemberRow(value)), monotonicMs)
    }
    for (const [, value] of this.disk.scan('decision')) this.state.decisions.add(unwrap(decodeDecision(value)))
    queueVoid(this.state)
    const link = this.disk.scan('audit').at(-1)
    if (link !== undefined) this.state.auditHead = unwrap(readLinkRow(link[1]))
    audit(this.state)
    this.onBoot()
  }
}

export interface BeatAnswered {
  readonly outcome: string
  readonly status: string
  readonly effects: Effects
}
