/** The faults. Each one injects itself, holds, and repairs what an operator would repair. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { SeededRandom } from '@rollcall/testkit'
import { selfOf } from '../e2e/support/cluster-view.ts'
import { pick } from './choices.ts'
import { nowMs, type Recorder } from './history.ts'
import { drop } from './network.ts'
import type { Node } from './node.ts'
import type { Observer } from './observer.ts'

export interface Scene {
  /** All nodes in a random order. */
  readonly order: readonly Node[]
  /** The first node of `order`. */
  readonly victim: Node
  /** The node with the cluster key. */
  readonly founder: Node
  readonly random: SeededRandom
  readonly recorder: Recorder
  readonly observer: Observer
  /** Waits for one of these durations. */
  readonly hold: (...seconds: number[]) => Promise<void>
}

const separate = (left: readonly Node[], right: readonly Node[]): Promise<unknown> =>
  Promise.all([drop(left, right), drop(right, left)])

const killAndStart = async ({ recorder, hold }: Scene, victims: readonly Node[], seconds: number[]): Promise<void> => {
  await Promise.all(victims.map((node) => node.kill()))
  for (const { name } of victims) recorder.add({ type: 'kill', node: name, atMs: nowMs() })
  await hold(...seconds)
  for (const node of victims) node.start()
  await Promise.all(victims.map((node) => node.answers('/health')))
}

/** Kills the victim before its store is erased. Readings of the others then show which writes have a second copy. */
const killToErase = async ({ victim, observer, recorder }: Scene, keptUntilMs: number): Promise<void> => {
  await victim.kill()
  await observer.readAll()
  recorder.add({ type: 'kill', node: victim.name, atMs: nowMs(), keptUntilMs })
}

/** Replaces the victim by a node with a new key. Without the removal, the cluster would never be whole again. */
const replace = async (scene: Scene): Promise<void> => {
  const { victim, founder } = scene
  const { node_id: id } = await selfOf(victim.url)
  await killToErase(scene, 0)
  rmSync(victim.dataDir, { recursive: true })
  await founder.answers('/ready')
  const [invitation] = await Promise.all([founder.invite(), founder.command('cluster', 'remove', id, '--no-strict')])
  victim.start(invitation)
}

export const FAULTS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  kill: (scene) => killAndStart(scene, scene.order.slice(0, 1 + scene.random.below(2)), [5, 20, 45]),
  'kill-all': (scene) => killAndStart(scene, scene.order, [1]),
  async pause({ victim, hold }) {
    victim.signal('SIGSTOP')
    await hold(10, 40, 60)
    victim.signal('SIGCONT')
  },
  async halves({ order, hold }) {
    await separate(order.slice(0, 2), order.slice(2))
    await hold(20, 45, 60)
  },
  /** Only the node in the middle reaches both sides. */
  async bridge({ order, hold }) {
    await separate(order.slice(0, 2), order.slice(3))
    await hold(20, 45)
  },
  async 'one-way'({ victim, order, hold }) {
    await drop([victim], order.slice(1))
    await hold(20, 45)
  },
  async loss({ order, hold }) {
    await drop(order, order, 20)
    await hold(20, 45)
  },
  async restore(scene) {
    const { victim, random } = scene
    const { file, startMs } = pick(random, victim.backups)
    await killToErase(scene, startMs)
    await victim.command('restore', file, '--force')
    victim.start()
    await victim.answers('/health')
  },
  /** Erases the store or the whole data directory. The founder keeps its directory, which holds the cluster key. */
  async wipe(scene) {
    const { victim, founder, random } = scene
    if (random.next() < 0.5 && victim !== founder) await replace(scene)
    else {
      await killToErase(scene, 0)
      rmSync(join(victim.dataDir, 'store'), { recursive: true })
      victim.start()
    }
    await victim.answers('/health')
  },
}
