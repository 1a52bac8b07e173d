/** The history of 30 days, on real runtimes with a manual clock. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HISTORY_MS, type Session, uptimeOf } from '@rollcall/core'
import { type EntityId, fromUtf8, type GoodbyeReason } from '@rollcall/protocol'
import { ManualClock, MemoryStore } from '@rollcall/testkit'
import { CHANGES_MAX, changeOf, timeOf } from '../src/uptime/track.ts'
import { TrackStore } from '../src/uptime/track-store.ts'
import { Agent } from './support/agent.ts'
import { FAST, type TestCluster, type TestNode, withCluster } from './support/cluster.ts'
import { Developer } from './support/developer.ts'
import { Service, secretKey } from './support/service.ts'

const CALLER = { requestId: 'r', address: '127.0.0.1' }
const checkout = new Service(new Developer(1), 'checkout')

/** Runs agents that send a heartbeat every second. */
class Fleet {
  readonly #cluster: TestCluster
  readonly #running = new Map<Agent, { readonly node: TestNode; readonly session: Session }>()

  constructor(cluster: TestCluster) {
    this.#cluster = cluster
  }

  async create(): Promise<void> {
    const node = this.#cluster.node(0)
    await this.#cluster.until(node.registry.services.apply(checkout.creation(node.nowMs(), secretKey(1)), CALLER))
    await this.pass(1)
  }

  async instance(number: number, { at = 0, key = 1, fields = {} } = {}): Promise<Agent> {
    const [agent, node] = [new Agent(number), this.#cluster.node(at)]
    const registration = agent.registration(node.nowMs(), { ...checkout.proofOf(agent, secretKey(key)), ...fields })
    assert.ok((await this.#cluster.until(node.registry.entities.register(registration, CALLER))).ok)
    await this.start(agent, at)
    return agent
  }

  async start(agent: Agent, at = 0): Promise<void> {
    const node = this.#cluster.node(at)
    this.#running.set(agent, { node, session: node.session(agent) })
    await this.pass(2)
  }

  /** Closes the connection without a goodbye. */
  kill(agent: Agent): void {
    this.#running.get(agent)?.session.close()
    this.#running.delete(agent)
  }

  async signOff(agent: Agent, reason: GoodbyeReason): Promise<void> {
    const { node, session } = this.#running.get(agent) ?? assert.fail('not running')
    const goodbye = agent.beat(node.id, node.nowMs(), 'inactive', reason)
    await this.#cluster.until(node.registry.heartbeats.receive(agent.id, goodbye, { ...CALLER, session }))
    this.kill(agent)
    await this.pass(2)
  }

  async pass(seconds: number): Promise<void> {
    for (let i = 0; i < seconds; i++) {
      for (const [agent, { node, session }] of this.#running) await node.beat(agent, session)
      await this.#cluster.pass(1_000)
    }
  }
}

const periodsOf = async (node: TestNode, { id }: { readonly id: EntityId }) =>
  (await node.registry.history.periods(id, 0)) ?? []

const storyOf = async (node: TestNode, subject: { readonly id: EntityId }): Promise<string> =>
  (await periodsOf(node, subject)).map(({ state, reason }) => reason ?? state).join(' ')

const rowsOf = ({ store }: { readonly store: MemoryStore }, id: string): number =>
  store.disk.scan('uptime', {}).filter(([key]) => fromUtf8(key)?.startsWith(id)).length

test('each end has its own cause, and a service is up while one instance is healthy', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, fleet] = [cluster.node(0), new Fleet(cluster)]
      await fleet.create()
      assert.equal((await node.registry.history.summary(checkout.id))?.last, undefined)
      const [steady, moody] = [await fleet.instance(1), await fleet.instance(2)]
      for (const reason of ['stopped', 'check_failed', 'exited'] as const) {
        await fleet.signOff(moody, reason)
        await fleet.start(moody)
      }
      assert.equal((await node.registry.history.summary(checkout.id))?.isFlapping, false, 'a sign-off is no failure')
      fleet.kill(moody)
      await fleet.pass(12)
      const story = 'no_record healthy stopped healthy check_failed healthy exited healthy suspect crashed'
      assert.equal(await storyOf(node, moody), story)
      assert.equal(await storyOf(node, checkout), 'no_record healthy')
      assert.equal((await node.registry.history.summary(checkout.id))?.isFlapping, true)

      await fleet.signOff(steady, 'check_failed')
      await fleet.pass(60)
      assert.equal(await storyOf(node, checkout), 'no_record healthy check_failed')
      const { upMs, downMs, unknownMs } = uptimeOf(await periodsOf(node, checkout))
      assert.deepEqual(
        [upMs, downMs].map((ms) => Math.round(ms / 1_000)),
        [28, 62],
      )
      assert.equal(upMs + downMs + unknownMs, HISTORY_MS)
    },
    FAST,
  ))

test('a service keeps its history through a rotation and the expiry of instances, whose rows are deleted', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, fleet] = [cluster.node(0), new Fleet(cluster)]
      await fleet.create()
      const old = await fleet.instance(1)
      await cluster.until(node.registry.services.apply(checkout.rotation(node.nowMs(), [secretKey(2)]), CALLER))
      fleet.kill(old)
      await fleet.pass(2)
      fleet.kill(await fleet.instance(2, { key: 2 }))
      await cluster.pass(700_000)
      assert.deepEqual(node.registry.catalog.entities(checkout.id), [])
      assert.ok(rowsOf(node, old.id) > 0)
      await node.stop()
      await cluster.pass(3_600_000)
      await node.start()
      await cluster.pass(70_000)
      assert.equal(await storyOf(node, checkout), 'no_record healthy revoked healthy suspect crashed node_away crashed')
      assert.deepEqual([rowsOf(node, old.id), rowsOf(node, checkout.id)], [0, 1])
      assert.equal(await node.registry.history.periods(old.id, 0), undefined)
    },
    FAST,
  ))

for (const [state, fields] of [
  ['healthy', {}],
  ['not_checked', { observed_by: 'host', verdict: { state: 'not_checked' } }],
])
  test(`a removed instance (${state}) is no failure, even if the node reviews its services before that is stored`, () =>
    withCluster(
      1,
      async (cluster) => {
        const [node, fleet] = [cluster.node(0), new Fleet(cluster)]
        await fleet.create()
        await node.stop()
        await cluster.until(node.start())
        const instance = await fleet.instance(1, { fields })
        const write = node.store.write.bind(node.store)
        const disk = new Promise((resolve) => cluster.clock.schedule(3_000, resolve))
        node.store.write = (...batch) => disk.then(() => write(...batch))
        // The review is due 4 s after the start.
        await node.deregister(instance)
        await cluster.pass(1_000)
        assert.equal(await storyOf(node, checkout), `no_record node_away ${state} stopped`)
      },
      FAST,
    ))

test('the time in which the node was down is unknown, also after a crash, and deaths in it are noticed', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, fleet] = [cluster.node(0), new Fleet(cluster)]
      await fleet.create()
      const [lives, dies] = [await fleet.instance(1), await fleet.instance(2)]
      await fleet.pass(20)
      for (const agent of [lives, dies]) fleet.kill(agent)
      // The operating system keeps what a killed process wrote.
      node.store.disk.sync()
      await node.crash()
      await cluster.pass(100_000)
      await node.start()
      await cluster.pass(1_000)
      await fleet.start(lives)
      await fleet.pass(10)
      assert.equal(await storyOf(node, lives), 'no_record healthy node_away healthy')
      assert.equal(await storyOf(node, dies), 'no_record healthy node_away crashed')
      assert.equal(await storyOf(node, checkout), 'no_record healthy node_away healthy')
      const away = (await periodsOf(node, checkout))[2] ?? assert.fail()
      assert.ok(away.toMs - away.fromMs >= 100_000 && away.toMs - away.fromMs < 107_000)
    },
    FAST,
  ))

test('a service that is created again after a restart is not down before its first instance', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, fleet] = [cluster.node(0), new Fleet(cluster)]
      await fleet.create()
      fleet.kill(await fleet.instance(1))
      await cluster.until(node.registry.services.remove(checkout.removal(node.nowMs()), CALLER))
      await cluster.pass(10_000)
      await node.stop()
      await node.start()
      await fleet.create()
      await fleet.pass(10)
      assert.equal(uptimeOf(await periodsOf(node, checkout)).downMs, 0)
    },
    FAST,
  ))

test('an entity that was active before the history existed gets one without a transition', () =>
  withCluster(1, async (cluster) => {
    const [node, agent] = [cluster.node(0), new Agent(1)]
    await node.register(agent)
    await node.beat(agent)
    await node.stop()
    const { disk } = node.store
    disk.apply(disk.scan('uptime', {}).map(([key]) => ({ kind: 'del', table: 'uptime', key })))
    await node.start()
    await cluster.pass(2_000)
    assert.match(await storyOf(node, agent), /^no_record (node_away )?healthy$/)
  }))

test('the time behind a partition is unknown, even when the instance expires here', () =>
  withCluster(
    2,
    async (cluster) => {
      const [here, there, fleet] = [cluster.node(0), cluster.node(1), new Fleet(cluster)]
      await fleet.create()
      const far = await fleet.instance(1, { at: 1 })
      const dies = new Agent(2)
      await there.register(dies)
      await fleet.start(dies, 1)
      await fleet.pass(10)
      const cutMs = here.nowMs()
      cluster.network.partition([here.id], [there.id])
      await fleet.pass(5)
      fleet.kill(dies)
      await fleet.pass(640)
      assert.deepEqual(here.registry.catalog.entities(checkout.id), [])
      cluster.network.heal()
      await fleet.pass(40)
      assert.equal(await storyOf(here, checkout), 'no_record healthy cut_off healthy')
      assert.ok(((await periodsOf(here, checkout))[2]?.fromMs ?? Number.NaN) <= cutMs + 500)
      assert.equal(uptimeOf(await periodsOf(here, far)).downMs, 0)
      assert.match(await storyOf(here, dies), /^no_record healthy cut_off (suspect )?crashed$/)
      assert.equal(await storyOf(there, checkout), 'no_record healthy')
    },
    FAST,
  ))

test('a flapping entity loses only its own oldest changes, and a failed write loses nothing', async () => {
  const [store, clock] = [new MemoryStore(), new ManualClock()]
  await store.open()
  const tracks = new TrackStore({ store, clock })
  const calm = [changeOf(clock.wallMs() - 2 * HISTORY_MS, 'healthy'), changeOf(clock.wallMs() - HISTORY_MS, 'stopped')]
  for (const change of calm) tracks.add('calm', change)
  store.disk.failsWrites = true
  await assert.rejects(tracks.write(0))
  store.disk.failsWrites = false
  for (let i = 0; i < 3 * CHANGES_MAX; i++) {
    clock.advance(1_000)
    tracks.add('flapping', changeOf(clock.wallMs(), i % 2 === 0 ? 'healthy' : 'exited'))
    if (i % 100 === 99) await tracks.write(0)
  }
  assert.equal(await tracks.sweep({ after: undefined, rows: 1 }, () => true), 'calm')
  assert.equal(await tracks.sweep({ after: 'calm', rows: 1_000 }, () => true), undefined)
  assert.deepEqual(
    store.disk.scan('uptime', {}).map(([, value]) => value.length),
    [8, 8 * CHANGES_MAX],
  )
  assert.deepEqual(await tracks.read('calm'), calm.slice(1))
  assert.equal(timeOf((await tracks.read('flapping')).at(-1) ?? 0), clock.wallMs())
})

test('the time in which a node builds its index is unknown, and the history goes on after it', () =>
  withCluster(
    1,
    async (cluster) => {
      const [node, fleet] = [cluster.node(0), new Fleet(cluster)]
      await fleet.create()
      const agent = await fleet.instance(1)
      await fleet.pass(60)
      await node.stop()
      await node.start({ buildsIndex: false })
      await fleet.start(agent)
      await fleet.pass(10)
      assert.equal(await storyOf(node, agent), 'no_record healthy node_away')
      await cluster.until(node.runtime.buildIndex())
      await fleet.pass(10)
      assert.equal(await storyOf(node, agent), 'no_record healthy node_away healthy')
    },
    FAST,
  ))
