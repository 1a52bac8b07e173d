import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { EntityId } from '@rollcall/protocol'
import type { Question } from 'dns-packet'
import type { Reply } from '../../src/dns/message.ts'
import { Zone } from '../../src/dns/zone.ts'
import { DOMAIN, FakeRegistry, serverParts } from './kit.ts'

const hex = (id: EntityId): string => id.slice(-32)

/** Returns a function that answers questions from this registry. */
const zoneOf = async (registry: FakeRegistry) => {
  const { instances, random } = serverParts(registry)
  await instances.load()
  const zone = new Zone({ domain: DOMAIN, registry, instances, random })
  return (name: string, type = 'A', more: Partial<Question> = {}): Reply =>
    zone.answer({ name, type: type as Question['type'], class: 'IN', ...more }, 512)
}

const dataOf = ({ answers = [] }: Reply): unknown[] =>
  answers.map((record) => ('data' in record ? record.data : undefined))

test('entities that are active at the start are read in short pages', async () => {
  const registry = new FakeRegistry()
  const ids = Array.from({ length: 450 }, (_, seed) => registry.set(seed, { name: `Agent ${seed}` }))
  const ask = await zoneOf(registry)
  assert.ok(registry.limitMax <= 200, `${registry.limitMax} entities at once`)
  for (const seed of ids.keys()) assert.equal(ask(`agent-${seed}.${DOMAIN}`).code, 'NOERROR', `agent ${seed}`)
})

describe('a live entity', () => {
  test('has its address, port, id and URL under its name', async () => {
    const registry = new FakeRegistry()
    const id = registry.set(1, { name: 'Flight Search', url: 'http://10.0.0.7:5000/a2a' })
    const ask = await zoneOf(registry)
    const target = `${hex(id)}.${DOMAIN}`
    for (const name of [`flight-search.${DOMAIN}`, `_flight-search._tcp.${DOMAIN}`, `FLIGHT-search.${DOMAIN}`]) {
      assert.deepEqual(dataOf(ask(name)), ['10.0.0.7'], name)
      const { answers, additionals } = ask(name, 'SRV')
      assert.deepEqual(answers, [{ type: 'SRV', name, ttl: 1, data: { priority: 1, weight: 1, port: 5000, target } }])
      assert.deepEqual(additionals, [{ type: 'A', name: target, ttl: 1, data: '10.0.0.7' }])
      assert.deepEqual(dataOf(ask(name, 'TXT')), [[`id=${id}`, 'url=http://10.0.0.7:5000/a2a', 'status=active']])
    }
    assert.deepEqual(dataOf(ask(target)), ['10.0.0.7'])
  })

  test('with a host name in its URL has an SRV record with this name', async () => {
    const registry = new FakeRegistry()
    registry.set(1, { url: 'https://ignored.example', serviceEndpoint: 'https://weather.example/mcp' })
    const ask = await zoneOf(registry)
    const { answers, additionals } = ask(`weather.${DOMAIN}`, 'SRV')
    assert.deepEqual(dataOf({ code: 'NOERROR', answers: answers ?? [] }), [
      { priority: 1, weight: 1, port: 443, target: 'weather.example' },
    ])
    assert.deepEqual(additionals, [])
    assert.deepEqual(dataOf(ask(`weather.${DOMAIN}`)), [])
  })

  test('with an IPv6 address has an AAAA record', async () => {
    const registry = new FakeRegistry()
    registry.set(1, { url: 'http://[2001:db8::7]:5000' })
    const ask = await zoneOf(registry)
    assert.deepEqual(dataOf(ask(`weather.${DOMAIN}`, 'AAAA')), ['2001:db8::7'])
    assert.deepEqual(dataOf(ask(`weather.${DOMAIN}`, 'A')), [])
  })

  test('with a URL that DNS cannot express has only text', async () => {
    const registry = new FakeRegistry()
    const urls = [`http://${'a'.repeat(64)}.example`, 'mailto:a@example.org', 'nothing', 'grpc://weather.example']
    for (const [seed, url] of urls.entries()) registry.set(seed, { url })
    const ask = await zoneOf(registry)
    assert.deepEqual(dataOf(ask(`weather.${DOMAIN}`, 'SRV')), [])
    assert.equal(dataOf(ask(`weather.${DOMAIN}`, 'TXT')).length, urls.length)
  })

  test('is listed while it is active, and under its present name', async () => {
    const registry = new FakeRegistry()
    registry.set(1, { status: 'inactive' })
    const ask = await zoneOf(registry)
    const code = (label: string): string => ask(`${label}.${DOMAIN}`).code
    assert.equal(code('weather'), 'NXDOMAIN')
    const id = registry.set(1)
    assert.deepEqual([code('weather'), code(hex(id))], ['NOERROR', 'NOERROR'])
    registry.set(1, { name: 'Forecast' })
    assert.deepEqual([code('weather'), code('forecast')], ['NXDOMAIN', 'NOERROR'])
    registry.set(1, { name: 'Forecast', status: 'inactive' })
    assert.deepEqual([code('forecast'), code(hex(id))], ['NXDOMAIN', 'NXDOMAIN'])
  })
})

test('an answer reads few entities, however many instances there are', async () => {
  const registry = new FakeRegistry()
  const ask = await zoneOf(registry)
  for (let seed = 0; seed < 200; seed++) registry.set(seed)
  ask(`weather.${DOMAIN}`)
  registry.reads = 0
  assert.equal(dataOf(ask(`weather.${DOMAIN}`)).length, 33)
  assert.equal(registry.reads, 33)
  assert.equal(ask(`weather.${DOMAIN}`, 'ANY').answers?.length, 1)
})

test('an entity that was removed without an event is not found', async () => {
  const registry = new FakeRegistry()
  const id = registry.set(1)
  registry.set(2)
  const ask = await zoneOf(registry)
  registry.remove(id)
  assert.deepEqual(dataOf(ask(`weather.${DOMAIN}`)), ['10.0.0.2'])
})

test('entities on one host have one address record', async () => {
  const registry = new FakeRegistry()
  for (const port of [5_001, 5_002]) registry.set(port, { url: `http://10.0.0.7:${port}` })
  const ask = await zoneOf(registry)
  assert.deepEqual(dataOf(ask(`weather.${DOMAIN}`)), ['10.0.0.7'])
  assert.equal(dataOf(ask(`weather.${DOMAIN}`, 'SRV')).length, 2)
})

test('negative answers contain the SOA record', async () => {
  const registry = new FakeRegistry()
  registry.set(1)
  const ask = await zoneOf(registry)
  const soa = ask(DOMAIN, 'SOA').answers
  assert.equal(soa?.length, 1)
  const negative: [name: string, type: string, code: string][] = [
    [`weather.${DOMAIN}`, 'MX', 'NOERROR'],
    [DOMAIN, 'A', 'NOERROR'],
    [`_tcp.${DOMAIN}`, 'A', 'NOERROR'],
    [`nobody.${DOMAIN}`, 'A', 'NXDOMAIN'],
    [`a.weather.${DOMAIN}`, 'A', 'NXDOMAIN'],
    [`${'0'.repeat(32)}.${DOMAIN}`, 'A', 'NXDOMAIN'],
  ]
  for (const [name, type, code] of negative)
    assert.deepEqual(ask(name, type), { code, authorities: soa }, `${name} ${type}`)
})

test('questions outside the zone are refused', async () => {
  const ask = await zoneOf(new FakeRegistry())
  for (const name of ['.', 'example.org', 'internal', `not${DOMAIN}`])
    assert.deepEqual(ask(name), { code: 'REFUSED' }, name)
  assert.deepEqual(ask(DOMAIN, 'TXT', { class: 'CH' }), { code: 'REFUSED' })
})

test('a node that is not ready does not deny that a name exists', async () => {
  const registry = new FakeRegistry()
  registry.ready = { ready: false, reason: 'syncing' }
  const ask = await zoneOf(registry)
  assert.deepEqual(ask(`weather.${DOMAIN}`), { code: 'SERVFAIL' })
})
