/** Watchers with the tokens of teams. */
import assert from 'node:assert/strict'
import { mkdtempSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { nameProblem, serviceNameOf } from '@rollcall/protocol'
import { Desk } from '../../packages/command/cli/test/command.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { until } from '../e2e/support/wait.ts'
import { mockEngine } from './support/mock-engine.ts'

const cluster = new LocalCluster()
const servers = await new ManyServers().start()
const desks = []
after(async () => {
  await Promise.all(desks.map((desk) => desk.clear()))
  servers.stop()
  await cluster.clear()
})
const node = await cluster.start('a', [
  'limits.reads_per_address_per_minute=1000000',
  'heartbeat.interval_seconds=1',
  'heartbeat.inactive_threshold_seconds=10',
  'heartbeat.max_clock_skew_seconds=2',
])
const client = new RollcallClient({ registries: [node.url] })
const [payments, support] = [await (await cluster.team('payments'))(), await (await cluster.team('support'))()]

const newDesk = () => {
  const desk = new Desk(mkdtempSync(join(tmpdir(), 'rollcall-teams-')), [])
  desk.environment.ROLLCALL_REGISTRY_URL = node.url
  desks.push(desk)
  const write = (services) => {
    const full = services.map((one) => ({
      url: `${servers.url}/${one.team}/${one.name.length}/${one.id}`,
      protocol: 'http',
      interval: '200ms',
      ...one,
    }))
    writeFileSync(desk.path('next.yaml'), JSON.stringify({ services: full }))
    renameSync(desk.path('next.yaml'), desk.path('services.yaml'))
  }
  const watch = (name, token, ...more) =>
    desk.start(
      ['run', '--file', desk.path('services.yaml'), '--key', desk.path('key.json'), '--watcher', name, ...more],
      token && { ROLLCALL_TOKEN: token },
    )
  return Object.assign(desk, { write, watch })
}
const shows = async (name, is) =>
  (
    await until(60_000, `${name}: ${is}`, async () => {
      const service = await client.service(name)
      if (is(service)) return service
      throw new Error(JSON.stringify(service))
    })
  ).value
const healthy = (count) => (service) => service.counts.healthy === count && service.counts.total === count
const stop = async (watcher) => {
  watcher.kill('SIGTERM')
  await watcher.ended
}

test('replicas and a second watcher of a team are listed, and a failed target outlasts the expiry with its cause', async () => {
  const desk = newDesk()
  const replica = (id) => ({ name: 'ledger', id, url: `${servers.url}/${id}` })
  desk.write([replica('one'), replica('two'), { name: 'My Files' }, { name: 'db' }])
  const watchers = [desk.watch('east', payments), desk.watch('west', payments)]
  const ledger = await shows(
    'payments/ledger',
    (one) => healthy(2)(one) && one.instances.every(({ observers }) => observers.length === 2),
  )
  assert.notEqual(ledger.implied, true)
  for (const name of ['payments/my-files', 'payments/payments-db']) await shows(name, healthy(1))

  assert.equal((await cluster.command('service update ledger --expire 20s', { ROLLCALL_TOKEN: payments })).stderr, '')
  servers.failing.add('/two')
  await shows('payments/ledger', ({ counts }) => counts.failed === 1)
  // An instance that reports on itself and stops later shows when the expiry has passed.
  const own = desk.start(['run', '--name', 'ledger', '--url', `${servers.url}/own`, '--no-detect'], {
    ROLLCALL_TOKEN: payments,
  })
  await shows('payments/ledger', ({ counts }) => counts.healthy === 2)
  await stop(own)
  const later = await shows('payments/ledger', ({ instances }) => instances.length === 2)
  assert.match(later.instances.find(({ state }) => state === 'failed').cause, /50\d/)

  desk.write([replica('one')])
  await shows('payments/ledger', ({ instances }) => instances.length === 1)
  await shows('payments/my-files', ({ instances }) => instances.length === 0)
  await Promise.all(watchers.map(stop))
  for (const { stderr } of await Promise.all(watchers.map(({ ended }) => ended)))
    assert.doesNotMatch(stderr, /not written/)
  const retired = await desk.run(['deregister', '--watcher', 'east', '--key', desk.path('key.json')], {
    ROLLCALL_TOKEN: payments,
  })
  assert.match(retired.stdout, /deregistered 1 instance/, retired.stderr)
})

test('entries that gain a team or a developer keep their ids and their history', async () => {
  const [desk, other] = [newDesk(), newDesk()]
  desk.write([{ name: 'tides' }])
  other.write([{ name: 'winds' }])
  const plain = [desk.watch('north'), other.watch('south')]
  const [tides, winds] = [await shows('tides', healthy(1)), await shows('winds', healthy(1))]
  const healthyFromMs = async (id) =>
    (await node.registry.history.periods(id, 0)).find(({ state }) => state === 'healthy')?.fromMs
  const { value: sinceMs } = await until(30_000, 'a history', () => healthyFromMs(tides.service_id))
  await Promise.all(plain.map(stop))
  await other.run(['keys', 'new', '--key', other.path('developer.json')])
  const owned = [
    desk.watch('north', support),
    other.watch('south', undefined, '--developer-key', other.path('developer.json')),
  ]

  const gained = await shows('support/tides', healthy(1))
  assert.equal(gained.instances[0].entity_id, tides.instances[0].entity_id)
  await until(30_000, 'the earlier time', async () => (await healthyFromMs(gained.service_id)) === sinceMs)
  const developed = await shows('winds', (one) => one.developer_id !== '' && healthy(1)(one))
  assert.equal(developed.instances[0].entity_id, winds.instances[0].entity_id)
  await Promise.all(owned.map(stop))
})

test('one watcher serves the teams of its tokens, and an entry moves with its `team`', async () => {
  const desk = newDesk()
  const apis = [
    { name: 'api', team: 'payments' },
    { name: 'api', team: 'support' },
  ]
  desk.write([...apis, { name: 'mover', team: 'payments' }, { name: 'nobodys' }])
  let watcher = desk.watch('both', `${payments}\n${support}\n`)
  for (const name of ['payments/api', 'support/api', 'payments/mover']) await shows(name, healthy(1))
  await watcher.printed(/nobodys is not registered: it has no team; set team to one of payments, support/)
  desk.write([...apis, { name: 'mover', team: 'suport' }])
  await watcher.printed(
    /mover is not registered: the watcher has no token of the team "suport", only of payments, support/,
  )
  await shows('payments/mover', healthy(1))
  desk.write([...apis, { name: 'mover', team: 'support' }])
  await shows('support/mover', healthy(1))
  await shows('payments/mover', ({ instances }) => instances.length === 0)

  await stop(watcher)
  desk.write([...apis, { name: 'mover', team: 'payments' }])
  watcher = desk.watch('both', `${support},${payments}`)
  await shows('payments/mover', healthy(1))
  await shows('support/mover', ({ instances }) => instances.length === 0)

  await cluster.command('service remove api', { ROLLCALL_TOKEN: support })
  await watcher.printed(/api \(support\): not written to the registry: the service api of this secret was removed/)
  await assert.rejects(client.service('support/api'), { code: 'service_not_found' })
  await stop(watcher)
})

test('an entry keeps its id when the namesake of another team comes or goes, and no adapted name joins a service', async () => {
  const desk = newDesk()
  const [first, second] = ['payments', 'support'].map((team) => ({ name: 'twin', team }))
  const idOf = async (name) => (await shows(name, healthy(1))).instances[0].entity_id
  desk.write([second, { name: 'kv', team: 'support' }, { name: 'support-kv', team: 'support' }])
  const watcher = desk.watch('twins', `${payments},${support}`)
  await watcher.printed(/kv is not registered: its service would be support-kv, like that of "support-kv"/)
  const earlier = await idOf('support/twin')
  desk.write([first, second])
  const later = await idOf('payments/twin')
  assert.equal(await idOf('support/twin'), earlier)
  desk.write([first])
  await shows('support/twin', ({ instances }) => instances.length === 0)
  assert.equal(await idOf('payments/twin'), later)
  await stop(watcher)
})

test('names that no service can have are adapted, and stay apart', () => {
  const names = ['Café.v2', '2fa', 'C++ API', 'C# API', '検索', 'Платежи', `${'a'.repeat(40)}1`, `${'a'.repeat(40)}2`]
  const adapted = names.map((name) => serviceNameOf('payments', name))
  assert.deepEqual(adapted.slice(0, 2), ['cafe-v2', 'payments-2fa'])
  assert.equal(new Set(adapted).size, names.length)
  assert.deepEqual(adapted.filter(nameProblem), [])
})

test('a label chooses a team only where the watcher allows it for the project', async (t) => {
  const desk = newDesk()
  const engine = await mockEngine({})
  t.after(engine.close)
  const container = (project, name, team) => ({
    'com.docker.compose.project': project,
    'com.docker.compose.service': name,
    'rollcall.url': `${servers.url}/${project}/${name}`,
    'rollcall.protocol': 'http',
    ...(team && { 'rollcall.team': team }),
  })
  engine.run({
    a: container('shop', 'web'),
    b: container('desk', 'web'),
    c: container('desk', 'intruder', 'payments'),
    d: container('lab', 'stray', 'payments'),
    e: container('shared', 'chosen', 'support'),
    f: { ...container('desk', 'twin'), 'rollcall.name': 'ledger-api', 'rollcall.id': 'one' },
    g: { ...container('shop', 'twin'), 'rollcall.name': 'ledger-api', 'rollcall.id': 'one' },
  })
  const places = ['--team', 'payments=shop,shared', '--team', 'support=desk,shared']
  const environment = { DOCKER_HOST: engine.host, ROLLCALL_TOKEN: `${payments} ${support}` }
  const watcher = desk.start(['run', '--docker', '--key', desk.path('key.json'), ...places], environment)
  for (const name of [
    'payments/web',
    'support/web',
    'support/intruder',
    'support/chosen',
    'support/ledger-api',
    'payments/ledger-api',
  ])
    await shows(name, healthy(1))
  await watcher.printed(/rollcall.team has no effect: the team payments is not allowed for desk/)
  await watcher.printed(
    /stray is not registered: the team payments is not allowed for lab; start the watcher with --team payments=lab/,
  )
  for (const name of ['payments/intruder', 'stray']) await assert.rejects(client.service(name), { http: 404 })
  await stop(watcher)
  const mistyped = await desk.run(
    ['run', '--docker', '--key', desk.path('key.json'), '--team', 'paymnets=shop'],
    environment,
  )
  assert.match(mistyped.stderr, /the watcher has no token of the team "paymnets"/)
})
