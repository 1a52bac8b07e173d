/** Questions that several surfaces answer. They all ask the catalog, and so agree. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { findEntity, findSubjects } from '../packages/cli/src/remote/find-entity.ts'
import { atDesk } from '../packages/cli/test/command.ts'
import { startRealViews } from './e2e/support/real-views.ts'
import { until } from './e2e/support/wait.ts'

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

test('H7: commands about one instance read a name as info does, but a removal does not choose among namesakes', (t) =>
  atDesk(async (desk) => {
    const { url, run, team, json } = await startRealViews(t)
    const context = { client: () => new RollcallClient({ registries: [url] }), progress: (_, work) => work }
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
      assert.deepEqual([JSON.parse(stdout).entity_id, await findEntity(context, name)], [agent.id, agent.id], name)
    }
    await assert.rejects(findSubjects(context, ['Flight Search']), /2 instances match/)
  }))
