import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Condition, type EntityView, type ServiceView, serviceHealth } from '@rollcall/core'
import { developerIdOf, type ServiceRecord, serviceIdOf } from '@rollcall/protocol'
import { addEntity, startGateway } from './support/harness.ts'
import { WALL_MS } from './support/scripted-registry.ts'

const OWNER = new Uint8Array(32)
const idOf = (name: string) => serviceIdOf(OWNER, name)

const serviceOf = (name: string, developerHandle: string): ServiceView => {
  const times = { registeredAtMs: WALL_MS, updatedAtMs: WALL_MS, expireMs: undefined }
  const identity = { id: idOf(name), name, publicKey: OWNER, developerId: developerIdOf(OWNER) }
  const record: ServiceRecord = {
    kind: 'service',
    form: 'native',
    keys: [],
    revokedKeys: [],
    bytes: OWNER,
    ...times,
    ...identity,
  }
  return { id: record.id, record, developerHandle, fqan: undefined, holdsName: true, rival: undefined, expireMs: 1 }
}

test('GET /v1/services sorts and filters all services before it cuts a page', async (t) => {
  const { registry, url } = await startGateway(t)
  const found = await registry.entities.get(addEntity(registry, 1, { version: '2.0.0' }), 'local')
  assert.ok(found.ok)
  const healthy: EntityView = { ...found.value, status: 'active' }
  const rows: readonly (readonly [string, readonly EntityView[], Condition | undefined, downMs: number])[] = [
    ['a-well', [healthy], { state: 'healthy' }, 0],
    ['b-flapping', [healthy], { state: 'healthy' }, 1],
    ['c-degraded', [healthy, { ...healthy, suspect: true }], { state: 'healthy' }, 0],
    ['d-new', [], undefined, 0],
    ['e-stopped', [], { state: 'stopped' }, 2_000_000],
    ['f-crashed', [], { state: 'failed', reason: 'crashed' }, 1_000_000],
  ]
  for (const [name, , last, downMs] of rows) {
    const uptime = { upMs: last === undefined ? 0 : 1_000_000, downMs, unknownMs: 5 }
    const isFlapping = name === 'b-flapping'
    registry.summaries.set(idOf(name), { ...uptime, isFlapping, last: last && { ...last, fromMs: WALL_MS } })
  }
  registry.catalog.declared = () => ({
    services: rows.map(([name]) => registry.catalog.get(idOf(name))),
    total: rows.length,
  })
  const rowOf = (id) => rows.find(([name]) => idOf(name) === id) ?? assert.fail(id)
  const instances = (id) =>
    rowOf(id)[1].map((one) => ({ entityIds: [one.id], health: { is: one.suspect ? 'suspect' : 'healthy' } }))
  Object.assign(registry.catalog, {
    get: (id) => ({ id, name: rowOf(id)[0], developerHandle: 'shop', declared: serviceOf(rowOf(id)[0], 'shop') }),
    entities: (id) => rowOf(id)[1],
    instances,
    health: (id) =>
      serviceHealth(instances(id), { createdAtMs: WALL_MS, last: registry.summaries.get(id)?.last }, WALL_MS),
  })
  const list = async (query: string) => (await fetch(`${url}/v1/services?${query}`)).json()
  for (const [query, expected] of [
    ['sort=worst', 'fedcba'],
    ['sort=worst&limit=2', 'fe'],
    ['sort=worst&limit=2&offset=2', 'dc'],
    ['sort=uptime', 'efbacd'],
    ['sort=name&reverse=true&limit=1', 'f'],
    ['status=healthy&version=2.0.0&q=SHOP/+flap', 'b'],
    ['flapping=true', 'b'],
    ['status=down&version=2.0.0', ''],
  ] as const) {
    const { services } = await list(query)
    assert.equal(services.map(({ name }: { name: string }) => name[0]).join(''), expected, query)
  }
  const { services, overview } = await list('sort=worst&overview=true')
  assert.deepEqual(services[0].down, { since: new Date(WALL_MS).toISOString(), state: 'failed', reason: 'crashed' })
  const uptimes = services.map((service: { uptime_percent: unknown }) => service.uptime_percent)
  assert.deepEqual(uptimes, [50, 33.333, null, 100, 99.999, 100])
  assert.deepEqual([overview.down, overview.degraded, overview.healthy, overview.owners], [3, 1, 2, ['shop']])
  assert.match((await list('sort=best')).message, /one of name, worst/)
})

test('GET /v1/history/ID leaves unknown time out of the uptime, and names what is wrong with a request', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = idOf('checkout')
  registry.periods.set(id, [
    { fromMs: 0, toMs: 9_000, state: 'unknown', reason: 'node_away' },
    { fromMs: 9_000, toMs: 12_000, state: 'healthy' },
    { fromMs: 12_000, toMs: 13_000, state: 'suspect' },
  ])
  const read = async (path: string) => (await fetch(`${url}/v1/history/${path}`)).json()
  const { periods, ...totals } = await read(`${id}?since=30d`)
  assert.deepEqual(totals, {
    id,
    uptime_percent: 75,
    up_seconds: 3,
    down_seconds: 1,
    stopped_seconds: 0,
    unknown_seconds: 9,
  })
  assert.equal(periods[0].reason, 'node_away')
  for (const [path, message] of [
    [`${id}?since=30`, /invalid since: expected a duration/],
    [`${id}?since=2999-01-01T00:00:00Z`, /in the past/],
    ['checkout', /invalid id/],
    [idOf('other'), /no history/],
  ] as const)
    assert.match((await read(path)).message, message)
})
