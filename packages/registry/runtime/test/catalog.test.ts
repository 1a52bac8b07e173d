/** Implied services: their names, their list and their history. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WATCHER_CATEGORY, watcherProofJson } from '@rollcall/protocol'
import { Agent } from './support/agent.ts'
import { withCluster } from './support/cluster.ts'
import { Developer } from './support/developer.ts'
import { Service, secretKey } from './support/service.ts'

const CONTEXT = { requestId: 'r', address: '127.0.0.1' }

const atNode = (work, settings = {}) =>
  withCluster(
    1,
    async (cluster) => {
      const node = cluster.node(0)
      let agents = 0
      const run = async (name, fieldsOf = () => ({})) => {
        const agent = new Agent(++agents)
        await node.register(agent, { name, entity_url: `http://127.0.0.1:${agents}`, ...fieldsOf(agent) })
        await cluster.pass(1)
        await node.beat(agent)
        return agent
      }
      const leave = async (agent, reason) => {
        await cluster.pass(1)
        const beat = agent.beat(node.id, node.nowMs(), 'inactive', reason)
        await cluster.until(
          node.registry.heartbeats.receive(agent.id, beat, { ...CONTEXT, session: node.session(agent) }),
        )
      }
      const team = async (handle) => {
        const owner = new Developer(++agents)
        await cluster.until(
          node.registry.developers.apply(owner.id, owner.registration(node.nowMs(), { name: handle, handle }), CONTEXT),
        )
        return owner
      }
      const ranked = async (query = {}) => {
        const page = await cluster.until(node.registry.catalog.list({ order: 'worst', offset: 0, limit: 50, ...query }))
        return page.services.map(({ name }) => name)
      }
      await work({ cluster, node, catalog: node.registry.catalog, run, leave, team, ranked })
    },
    { tickMs: 1_000, ...settings },
  )

test('H1: entities with one developer and one name are one service, also after a restart', () =>
  atNode(async ({ cluster, node, catalog, run, team }) => {
    const shop = await team('shop')
    const [first, second] = [await run('Weather Bot'), await run(' weather  bot')]
    const owned = await run('Weather Bot', (agent) => shop.proofOf(agent))
    const { id } = catalog.of(first.id)
    assert.deepEqual([catalog.of(second.id).id, catalog.get(id).declared], [id, undefined])
    assert.equal(catalog.find('shop/weather-bot').value.id, catalog.of(owned.id).id)
    assert.notEqual(catalog.of(owned.id).id, id)
    await node.update(second, { name: 'other' })
    await node.stop()
    await cluster.until(node.start())
    assert.deepEqual(
      node.registry.catalog.entities(id).map((one) => one.id),
      [first.id],
    )
  }))

test('H7: only services that run make a name ambiguous, and the error says what to type', () =>
  atNode(async ({ catalog, run, leave, team }) => {
    const [shop, bank] = [await team('shop'), await team('bank')]
    const [first, second] = [
      await run('ledger', (agent) => shop.proofOf(agent)),
      await run('ledger', (agent) => bank.proofOf(agent)),
    ]
    assert.deepEqual(catalog.find('Ledger').details, { candidates: ['bank/ledger', 'shop/ledger'] })
    await leave(first, 'exited')
    assert.equal(catalog.find('ledger').value.developerHandle, 'bank')
    await leave(second, 'stopped')
    assert.equal(catalog.find('ledger').value.developerHandle, 'bank')
  }))

test('H7: nobody else gets a name below a handle, and a declared service keeps its name without instances', () =>
  atNode(async ({ cluster, node, catalog, run, team }) => {
    const service = new Service(await team('shop'), 'pay')
    await cluster.until(node.registry.services.apply(service.creation(node.nowMs(), secretKey(1)), CONTEXT))
    await cluster.pass(1)
    for (const name of ['pay', 'shop/books', 'nobody/books']) await run(name)
    assert.equal(catalog.find('pay').value.id, service.id)
    assert.deepEqual(
      [catalog.find('shop/books').code, catalog.find('nobody/books').value.name],
      ['service_not_found', 'nobody/books'],
    )
  }))

test('H7: a name without an owner is contested at two addresses, unless one watcher vouches for both', () =>
  atNode(async ({ catalog, run, leave }) => {
    const watcher = await run('watcher', () => ({ category: WATCHER_CATEGORY }))
    const vouched = ({ signer }) => ({
      observed_by: 'w',
      watcher_proof: watcherProofJson(watcher.signer, signer.publicKey),
    })
    const first = await run('ledger', vouched)
    await run('ledger', vouched)
    const { id } = catalog.of(first.id)
    assert.equal(await catalog.isContested(id), false)
    const stranger = await run('ledger', () => vouched(first))
    assert.equal(await catalog.isContested(id), true, 'a copied proof vouches for nothing')
    await leave(stranger, 'stopped')
    assert.equal(await catalog.isContested(id), false)
  }))

test('H6: the entity of a watcher is in no list and no count', () =>
  atNode(async ({ node, catalog, run, ranked }) => {
    await run('watcher a', () => ({ category: WATCHER_CATEGORY, observed_by: 'a' }))
    await run('shop')
    assert.deepEqual([await ranked(), node.state.counts.active, (await node.found('weather')).length], [['shop'], 1, 1])
    assert.deepEqual(
      catalog.watchers().map(({ name, isPresent }) => [name, isPresent]),
      [['a', true]],
    )
  }))

test('H5: the list has the worst first, follows changes, and folds away what was stopped a day ago', () =>
  atNode(
    async ({ cluster, node, run, leave, ranked }) => {
      const [a, b, c] = [await run('a'), await run('b'), await run('c')]
      await run('c')
      await run('d', () => ({ observed_by: 'w', verdict: { state: 'not_checked' } }))
      assert.deepEqual(await ranked(), ['a', 'b', 'c', 'd'])
      await leave(a, 'stopped')
      await leave(c, 'exited')
      assert.deepEqual(await ranked(), ['c', 'b', 'd', 'a'])
      await leave(b, 'check_failed')
      assert.deepEqual(
        [await ranked({ limit: 2 }), await ranked({ order: 'name', offset: 1, limit: 2 })],
        [
          ['b', 'c'],
          ['b', 'c'],
        ],
      )
      await node.deregister(b)
      await cluster.pass(25 * 3_600_000)
      await ranked()
      assert.deepEqual([await ranked({ isIdle: false }), await ranked({ isIdle: true })], [['c', 'd'], ['a']])
    },
    {
      tickMs: 600_000,
      statusIntervalMs: 600_000,
      flushIntervalMs: 3_600_000,
      filterIntervalMs: 36_000_000,
      syncIntervalMs: 3_600_000,
    },
  ))

test('the uptime of an implied service falls while it is down, and not while it is stopped', () =>
  atNode(async ({ cluster, node, catalog, run, leave }) => {
    const [failing, last] = [await run('mail'), await run('mail')]
    const { id } = catalog.of(last.id)
    const look = async () => {
      const downMs = async () => (await cluster.until(node.registry.history.summary(id))).downMs
      const before = await downMs()
      await cluster.pass(10_000)
      // The API shows the state of the last period as `down.state`.
      const { last: period } = await cluster.until(node.registry.history.summary(id))
      return [catalog.health(id).is, period.state, (await downMs()) > before]
    }
    await leave(failing, 'exited')
    await leave(last, 'stopped')
    assert.deepEqual(await look(), ['down', 'failed', true])
    await leave(await run('mail'), 'stopped')
    assert.deepEqual(await look(), ['stopped', 'stopped', false])
  }))

test('the uptime of an implied service outlives its entities, and what is not checked has none', () =>
  atNode(async ({ cluster, node, catalog, run, leave }) => {
    await cluster.pass(2_000)
    const [blue, unchecked] = [
      await run('shop', () => ({ observed_by: 'w' })),
      await run('files', () => ({ observed_by: 'w', verdict: { state: 'not_checked' } })),
    ]
    const { id } = catalog.of(blue.id)
    await cluster.pass(20_000)
    await leave(blue, 'exited')
    await cluster.pass(10_000)
    await node.deregister(blue)
    await run('shop', () => ({ observed_by: 'w' }))
    await cluster.pass(10_000)
    await node.stop()
    await cluster.until(node.start())
    const seconds = async (of) => {
      const { upMs, downMs } = await cluster.until(node.registry.history.summary(of))
      return [upMs, downMs].map((ms) => Math.round(ms / 5_000) * 5)
    }
    assert.deepEqual(
      [await seconds(id), await seconds(catalog.of(unchecked.id).id)],
      [
        [30, 10],
        [0, 0],
      ],
    )
  }))

test('H9: the event of an update says if it changes the verdict on calls', () =>
  atNode(async ({ cluster, node, run }) => {
    const agent = await run('shop', () => ({ observed_by: 'w' }))
    const said = []
    node.registry.events.subscribe({ listener: ({ type, calls }) => type === 'updated' && said.push(calls) })
    for (const fields of [
      { verdict: { state: 'failing' } },
      { summary: 'Sells things.' },
      { verdict: { state: 'readmitted' } },
      { verdict: null },
      { verdict: { state: 'not_checked' } },
      { verdict: null },
    ]) {
      await cluster.pass(1)
      await node.update(agent, fields)
    }
    assert.deepEqual(said, ['failing', undefined, 'readmitted', 'recovered', undefined, undefined])
  }))
