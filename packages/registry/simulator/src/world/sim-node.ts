/** Simulated node: a machine (disk, clock, key) and its process, which can be restarted. */
import type { Log, Mesh, Registry, Store } from '@rollcall/core'
import { type MemberSigner, type NodeId, nodeIdOf, tombstoneIn } from '@rollcall/protocol'
import { createRuntime, type Runtime } from '@rollcall/runtime'
import { type ClockView, MemoryDisk, MemoryStore, type SeededRandom } from '@rollcall/testkit'
import { Gate } from '../engine/gate.ts'
import { ProcessClock } from '../engine/process-clock.ts'
import { copyDisk } from './disk-copy.ts'
import { SimMesh } from './sim-mesh.ts'
import { SimMetrics } from './sim-metrics.ts'
import { SimStore } from './sim-store.ts'
import type { World } from './world.ts'

/** Result of a call whose process ended before it responded. */
export const LOST: unique symbol = Symbol('lost')
export type Lost = typeof LOST

interface Process {
  readonly gate: Gate
  readonly clock: ProcessClock
  readonly store: MemoryStore
  readonly mesh: SimMesh
  readonly startedMs: number
  runtime: Runtime | undefined
  /** Pending calls. */
  readonly callers: Set<() => void>
}

export class SimNode {
  readonly index: number
  readonly name: string
  readonly id: NodeId
  readonly signer: MemberSigner
  readonly machine: ClockView
  readonly metrics: SimMetrics = new SimMetrics()
  readonly #world: World
  readonly #random: SeededRandom
  #disk = new MemoryDisk()
  #process: Process | undefined
  #starts = 0
  readonly #impairments = new Map<string, number>()
  #jumpMs = 0
  /** Starts the next process without correcting the system clock. */
  startsWithWrongClock = false
  /** False for a node that is added to the cluster later, so that no other node has its address. */
  isListed = true
  /** Maximum duration of a write at present. */
  diskDelayMaxMs = 0

  constructor(world: World, index: number) {
    this.#world = world
    this.index = index
    this.name = `n${index + 1}`
    this.signer = world.keys.member(`node ${index}`)
    this.id = nodeIdOf(this.signer.publicKey)
    this.machine = world.clock.view(0)
    this.#random = world.random.split(`node ${index}`)
  }

  /** Runtime of the process; undefined while it is down or starting. */
  get runtime(): Runtime | undefined {
    return this.#process?.runtime
  }

  get isUp(): boolean {
    return this.#process?.runtime !== undefined
  }

  get isDown(): boolean {
    return this.#process === undefined
  }

  /** True if the process is running and the machine is not impaired. */
  get isHealthy(): boolean {
    return this.isUp && this.#impairments.size === 0
  }

  /** True if the node may detect silent entities late: its machine is impaired, or peers contradict its clock (C6). */
  get mayDetectLate(): boolean {
    const isClockWrong = this.runtime?.inside.state.clockWrongSinceMs !== undefined
    return !this.isHealthy || this.diskDelayMaxMs > 0 || isClockWrong
  }

  /** Marks the machine as impaired (clock, disk, process) until `clearImpairment` is called as often. */
  markImpaired(what: string): void {
    this.#impairments.set(what, (this.#impairments.get(what) ?? 0) + 1)
    this.#world.paths.update()
  }

  clearImpairment(what: string): void {
    const count = this.#impairments.get(what) ?? 0
    if (count > 1) this.#impairments.set(what, count - 1)
    else this.#impairments.delete(what)
    this.#world.paths.update()
  }

  get disk(): MemoryDisk {
    return this.#disk
  }

  /** Number of the current process, starting with 1. */
  get run(): number {
    return this.#starts
  }

  // ── The process ───────────────────────────────────────────────────────────────────────────────────────────────────

  /** Starts a process. It accepts requests after it has loaded its store. */
  start(): void {
    if (this.#process !== undefined) throw new Error(`${this.name} is already running`)
    if (!this.startsWithWrongClock) this.correctClock()
    const world = this.#world
    const gate = new Gate(world.clock, this.#random.split(`gate ${++this.#starts}`))
    const clock = new ProcessClock(this.machine, gate)
    const process: Process = {
      gate,
      clock,
      store: new MemoryStore({ disk: this.#disk }),
      mesh: this.#mesh(gate),
      startedMs: world.nowMs(),
      runtime: undefined,
      callers: new Set(),
    }
    this.#process = process
    this.#boot(process).catch((error: unknown) => {
      if (gate.isAlive) world.fail('starts', `${this.name} failed to start: ${String(error)}`)
    })
  }

  /** Kills the process and discards the newest `lost` unsynced batches. */
  crash(lost: number = this.#disk.unsyncedBatches): void {
    const process = this.#end()
    process.store.crash({ lost })
    void process.mesh.stop()
    this.#world.notify('ended', (watcher) => watcher.ended?.(this, { how: 'crash', lostBatches: lost }))
  }

  /** Shuts the process down cleanly. */
  async stop(): Promise<void> {
    const process = this.#process
    if (process?.runtime === undefined) return
    await process.runtime.stop()
    if (this.#process !== process) return
    this.#end()
    await process.store.close()
    this.#world.notify('ended', (watcher) => watcher.ended?.(this, { how: 'stop', lostBatches: 0 }))
  }

  /** Suspends the process until `resume`. */
  pause(): void {
    this.#process?.gate.close()
  }

  resume(): void {
    this.#process?.gate.open()
  }

  /** Delays the event loop of the process by up to `ms`; 0 ends the delay. */
  slow(ms: number): void {
    this.#process?.gate.lag(ms)
  }

  // ── The system clock ──────────────────────────────────────────────────────────────────────────────────────────────

  /** Moves the system clock by `ms` and marks the node as impaired. */
  jumpClock(ms: number): void {
    this.markImpaired('clock')
    this.#jumpMs += ms
    this.machine.stepWall(ms)
  }

  /** Corrects the system clock, as a time service does. */
  correctClock(): void {
    this.machine.stepWall(-this.#jumpMs)
    this.#jumpMs = 0
    this.clearImpairment('clock')
  }

  // ── The disk ──────────────────────────────────────────────────────────────────────────────────────────────────────

  wipe(): void {
    this.#replaceDisk(new MemoryDisk(), 'wiped')
  }

  /** Returns a copy of the disk. */
  backup(): MemoryDisk {
    return copyDisk(this.#disk)
  }

  restore(copy: MemoryDisk): void {
    this.#replaceDisk(copyDisk(copy), 'restored')
  }

  #replaceDisk(disk: MemoryDisk, how: 'wiped' | 'restored'): void {
    if (!this.isDown) throw new Error(`the disk of ${this.name} is in use`)
    this.#disk = disk
    this.#world.notify('diskReplaced', (watcher) => watcher.diskReplaced?.(this, how))
  }

  // ── Callers ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Calls the registry of this node, as an API request does. */
  call<T>(ask: (registry: Registry) => Promise<T>): Promise<T | Lost> {
    const process = this.#process
    const registry = process?.runtime?.registry
    if (process === undefined || registry === undefined) return Promise.resolve(LOST)
    return new Promise((resolve) => {
      const lose = (): void => resolve(LOST)
      process.callers.add(lose)
      const settle = (value: T | Lost): void => {
        if (process.callers.delete(lose)) resolve(value)
      }
      process.gate.enter(() => {
        ask(registry).then(settle, (error: unknown) => {
          this.#world.fail('calls', `a registry call on ${this.name} rejected: ${String(error)}`)
        })
      })
    })
  }

  // ── Parts of a process ────────────────────────────────────────────────────────────────────────────────────────────

  #end(): Process {
    const process = this.#process
    if (process === undefined) throw new Error(`${this.name} is already down`)
    process.gate.kill()
    this.#process = undefined
    for (const lose of [...process.callers]) lose()
    process.callers.clear()
    return process
  }

  async #boot(process: Process): Promise<void> {
    const world = this.#world
    const { settings, mutation } = world
    await process.store.open()
    const store: Store = mutation?.store?.(process.store, this) ?? process.store
    const mesh: Mesh = mutation?.mesh?.(process.mesh, this) ?? process.mesh
    const own = { ...settings, name: this.name, url: `http://${this.name}`, joins: this.#listed().length > 0 }
    const runtime = await createRuntime({
      settings: mutation?.settings?.(own, this) ?? own,
      store: new SimStore(store, process.clock, () => this.diskDelayMaxMs * this.#random.next()),
      mesh,
      clock: process.clock,
      random: this.#random.split(`runtime ${this.#starts}`),
      signer: this.signer,
      clusterKey: world.keys.signer('cluster').publicKey,
      verifier: mutation?.verifier?.(world.keys, this) ?? world.keys,
      log: this.#log(process),
      metrics: this.metrics,
      // The checker `no-internal-error` reads errors from the log.
      onFault: nothing,
    })
    if (!process.gate.isAlive) return
    this.#watch(runtime)
    mutation?.inside?.(runtime.inside, this)
    process.runtime = runtime
    world.notify('started', (watcher) => watcher.started?.(this))
    await runtime.start()
    await runtime.buildIndex()
  }

  #watch({ inside: { state }, registry }: Runtime): void {
    const replace = state.replace.bind(state)
    state.replace = (id, entry) => {
      const before = state.entities.get(id)?.entry
      const entity = replace(id, entry)
      this.#world.notify('changed', (watcher) => watcher.changed?.(this, id, before, entry))
      return entity
    }
    const remove = state.remove.bind(state)
    state.remove = (id) => {
      const tombstone = tombstoneIn(state.entities.get(id)?.entry)
      if (tombstone !== undefined && tombstone.deregisteredAtMs < state.dormant.cutoffMs)
        this.#world.tally.action('purge')
      remove(id)
      this.#world.notify('removed', (watcher) => watcher.removed?.(this, id))
    }
    registry.events.subscribe({
      listener: (event) => this.#world.notify('observed', (watcher) => watcher.observed?.(this, event)),
    })
  }

  #listed(): readonly SimNode[] {
    return this.#world.nodes.filter((node) => node !== this && node.isListed)
  }

  #mesh(gate: Gate): SimMesh {
    const world = this.#world
    const join = this.#listed().map((node) => `/memory/${node.name}`)
    const { certificate } = this.signer
    const inner = world.network.createMesh({
      nodeId: this.id,
      name: this.name,
      certificate,
      join,
      metrics: this.metrics,
    })
    return new SimMesh(inner, gate, {
      publish: (topic, message) => {
        world.notify('published', (watcher) => watcher.published?.(this, topic, message))
        return message
      },
      validated: (topic, message, from, verdict) => {
        world.notify('validated', (watcher) => watcher.validated?.(this, topic, message, from, verdict))
      },
      answered: (protocol, from, body, answer) => {
        world.notify('answered', (watcher) => watcher.answered?.(this, protocol, body, answer))
        if (world.trace.isOn)
          world.trace.line('req', this.name, `${protocol} from ${world.trace.of(from)}: ${answer.length} bytes`)
      },
      linked: (peer, isOpen) => {
        world.notify('linked', (watcher) => watcher.linked?.(this, peer, isOpen))
        if (world.trace.isOn) world.trace.line('link', this.name, `${isOpen ? '+' : '-'} ${world.trace.of(peer)}`)
      },
    })
  }

  #log(process: Process): Log {
    const notify =
      (level: 'warn' | 'error') =>
      (message: string, fields: Readonly<Record<string, unknown>> = {}): void => {
        if (process.gate.isAlive)
          this.#world.notify('logged', (watcher) => watcher.logged?.(this, level, message, fields))
      }
    const log: Log = { debug: nothing, info: nothing, warn: notify('warn'), error: notify('error') }
    return log
  }
}

const nothing = (): void => undefined
