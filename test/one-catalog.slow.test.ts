/** Questions that several surfaces answer. They all ask the catalog, and so agree. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { atDesk } from '../packages/command/cli/test/command.ts'
import { findEntity, findEntityToChange } from '../packages/command/services/src/find/find-entity.ts'
import { until } from './e2e/support/wait.ts'
import { call } from './e2e/support/zynd-agent.ts'
import { startRealViews } from './real-views.ts'

const portsOf = (instances = []) => instances.map((one) => Number(new URL(one.entity_url).port)).sort()

test('O6: a label that several names share means the earliest of them, as in DNS', async (t) => {
  const { run, team, reached, json } = await startRealViews(t)
  const shop = await team('shop')
  const first = await shop.owned(1, 'C++ helper')
  await shop.owned(2, 'C# helper')
  const everywhere = async (name, label) => [
    await reached(label),
    portsOf((await json(`/v1/resolve/${name}`)).instances),
    portsOf((await json(`/v1/services/${name}`)).instances),
  ]
  assert.deepEqual(await everywhere('c-helper', 'c-helper'), [[1], [1], [1]])
  assert.deepEqual(await everywhere('shop/c-helper', 'c-helper.shop'), [[1], [1], [1]])
  await first.deregister()
  assert.deepEqual(await everywhere('c-helper', 'c-helper'), [[2], [2], [2]])
  assert.deepEqual(await everywhere('shop/c-helper', 'c-helper.shop'), [[2], [2], [2]])
  await run(3, 'Straße')
  assert.deepEqual(await everywhere('stra-e', 'stra-e'), [[3], [3], [3]])
  await shop.owned(4, 'Größe')
  assert.deepEqual(await everywhere('shop/gr-e', 'gr-e.shop'), [[4], [4], [4]])
})

test('O5: a new service takes its name in DNS at once, also before it has an instance', async (t) => {
  const { team, reached, json } = await startRealViews(t)
  const shop = await team('shop')
  await shop.owned(1, 'Checkout')
  assert.deepEqual(await reached('checkout.shop'), [1])
  await shop.create()
  assert.deepEqual([await reached('checkout.shop'), (await json('/v1/resolve/shop/checkout')).error], [[], 'not_found'])
})

test('H2: every view shows an instance as the observer whose verdict counts, and selects it by any', async (t) => {
  const { run, json, resolver } = await startRealViews(t)
  const seen = (observed_by, fields) => () => ({ observed_by, entity_url: 'http://127.0.0.1:7', ...fields })
  await run(1, 'ledger', seen('older', { verdict: { state: 'not_checked' }, labels: { zone: 'a' } }))
  const { agent } = await run(2, 'ledger', seen('checking'))
  const ids = {
    service: (await json('/v1/services/ledger')).instances.map((one) => one.entity_id),
    resolve: (await json('/v1/resolve/ledger')).instances.map((one) => one.entity_id),
    consul: (await json('/v1/health/service/ledger')).map((one) => one.Service.ID),
    dns: (await resolver.resolveTxt('ledger.rollcall.internal')).map(([id]) => id.slice('id='.length)),
    prometheus: (await json('/v1/discovery/prometheus')).map(({ labels }) => labels.__meta_rollcall_entity_id),
    ard: (await json('/ard/agents')).items.map(({ metadata }) => metadata.entityId),
  }
  assert.deepEqual(ids, Object.fromEntries(Object.keys(ids).map((view) => [view, [agent.id]])))
  for (const path of ['resolve', 'services'])
    assert.deepEqual(portsOf((await json(`/v1/${path}/ledger?label=zone:a`)).instances), [7], path)
})

test('U1: a healthy stranger with the same name does not hide the last route to a service', async (t) => {
  const { run, team, json, tool } = await startRealViews(t)
  const fields = { transport: 'streamable-http' }
  const own = await (await team('shop')).owned(1, 'tides', fields)
  await run(2, 'tides', () => fields)
  await own.session.socket.close()
  await until(10_000, 'a suspect', async () => (await json(`/v1/entities/${own.agent.id}`)).suspect)
  const counts = [
    (await json('/ard/agents')).items.length,
    (await json('/v0.1/servers')).servers.length,
    (await tool('search_agents', { query: 'tides' })).structuredContent.agents.length,
  ]
  assert.deepEqual(counts, [2, 2, 2])
})

test('H7: a name that is spelled exactly reaches its own service, although DNS keeps the label with the earlier one', async (t) => {
  const { run, reached, json } = await startRealViews(t)
  await run(1, 'C++ helper')
  await run(2, 'c-helper')
  assert.deepEqual(await reached('c-helper'), [1])
  assert.deepEqual(portsOf((await json('/v1/resolve/c-helper')).instances), [2])
})

test('a search by fqan finds a name that contains a slash, and no implied service that is down', async (t) => {
  const { url, run, team, json } = await startRealViews(t)
  const found = async (fqan) =>
    portsOf((await call(`${url}/v1/search`, { method: 'POST', body: JSON.stringify({ fqan }) })).body.results)
  await run(1, 'nobody/weather')
  assert.deepEqual(await found('nobody/weather'), [1])
  const { agent, session } = await (await team('shop')).owned(2, 'till')
  assert.deepEqual(await found('shop/till'), [2])
  session.socket.send(session.frame(agent, { type: 'goodbye', timeMs: Date.now() + 1 }))
  await until(10_000, 'a stop', async () => (await json(`/v1/entities/${agent.id}`)).status === 'inactive')
  assert.deepEqual(await found('shop/till'), [])
})

const terminal = { progress: (_, work) => work }
const connectionAt = (url) => ({ client: () => new RollcallClient({ registries: [url] }) })

test('H7: commands that read one instance take a name as info does', (t) =>
  atDesk(async (desk) => {
    const { url, run, team, json } = await startRealViews(t)
    const live = await run(1, 'Flight Search')
    const dead = await (await team('shop')).owned(2, 'Flight Search')
    await dead.session.socket.close()
    await until(10_000, 'a suspect', async () => (await json(`/v1/entities/${dead.agent.id}`)).suspect)
    for (const [name, { agent }] of Object.entries({
      'flight-search': live,
      'Flight Search': live,
      'shop/flight-search': dead,
    })) {
      const { stdout } = await desk.run(['info', name, '--json', '--registry', url])
      const ids = [JSON.parse(stdout).entity_id, await findEntity(terminal, connectionAt(url), name)]
      assert.deepEqual(ids, [agent.id, agent.id], name)
    }
    for (const name of ['', '.', '..'])
      await assert.rejects(findEntity(terminal, connectionAt(url), name), { code: 'entity_not_found' }, name)
  }))

test('a command that changes an instance takes a bare name as it is typed, and does not choose among namesakes', async (t) => {
  const { url, run, team } = await startRealViews(t)
  const connection = connectionAt(url)
  const shop = await team('shop')
  await shop.create()
  const instance = await shop.instance(1)
  const other = await run(2, 'My Agent')
  await run(4, 'my-agent')
  assert.equal(await findEntityToChange(terminal, connection, 'My Agent'), other.agent.id)
  await other.deregister()
  // A script that cleans up twice must not hit the service with the same DNS label.
  await assert.rejects(findEntityToChange(terminal, connection, 'My Agent'), { code: 'entity_not_found' })
  await run(3, 'checkout')
  await assert.rejects(findEntityToChange(terminal, connection, 'checkout'), /2 instances match/)
  assert.equal(await findEntityToChange(terminal, connection, 'shop/checkout'), instance.agent.id)
})

test('H7: watch follows every instance of a service, also one that registers later, and no namesake', (t) =>
  atDesk(async (desk) => {
    const { url, run, team } = await startRealViews(t)
    const shop = await team('shop')
    await shop.create()
    const [first, early] = [await run(1, 'Till'), await shop.instance(6), await run(2, 'Till')]
    const follow = (name) => desk.start(['watch', '--entity', name, '--json', '--registry', url])
    const [declared, implied] = [follow('shop/checkout'), follow('till')]
    await until(60_000, 'both feeds', async () => {
      for (const one of [first, early]) await one.update({ summary: `${performance.now()}` })
      assert.ok(!declared.hasEnded, declared.stderr)
      return declared.stdout !== '' && implied.stdout !== ''
    })
    const strangers = [await shop.owned(3, 'Till'), await run(4, 'checkout')]
    const later = await run(5, 'Till')
    const instance = await shop.instance(7)
    await implied.printed(new RegExp(later.agent.id))
    await declared.printed(new RegExp(instance.agent.id))
    for (const { agent } of strangers) assert.ok(!(declared.stdout + implied.stdout).includes(agent.id))
  }))
