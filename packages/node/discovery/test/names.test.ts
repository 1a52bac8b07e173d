/** Which entities a name reaches in DNS, Consul and Traefik. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { change, startViews } from './harness.ts'

const LONG = 'a'.repeat(63)
const NAMES = ['天气 Agent', '翻译 Agent', 'C++ helper', 'C# helper', 'Погода', '🙂', `${LONG} one`, `${LONG} two`]

test('different names are different services, whatever the order in which a node learns of them', async (t) => {
  const lists: string[][] = []
  for (const entries of [[...NAMES.entries()], [...NAMES.entries()].reverse()]) {
    const { add, json, reached } = await startViews(t)
    for (const [at, name] of entries) add(at + 1, { name })
    const bySeed: string[] = []
    for (const label of Object.keys(await json('/v1/catalog/services'))) {
      assert.match(label, /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/)
      const [seed = 0, ...others] = await reached(label)
      assert.deepEqual(others, [], label)
      bySeed[seed - 1] = label
    }
    lists.push(bySeed)
  }
  assert.deepEqual(lists[0], lists[1])
  assert.deepEqual(
    lists[0]?.map((label) => label.replace(/--[0-9a-f]{12}$/, '--…')),
    ['agent', 'agent--…', 'c-helper', 'c-helper--…', 'name--…', 'name--…', LONG, `${LONG.slice(0, 49)}--…`],
  )
})

test('a name that no other one resembles keeps its plain label', async (t) => {
  const { add, reached } = await startViews(t)
  const labels = {
    'Flight Search': 'flight-search',
    "Bob's Agent": 'bob-s-agent',
    'Café Agent': 'caf-agent',
    'Ole\u0301 Agent': 'ole-agent',
  }
  for (const [at, [name, label]] of Object.entries(labels).entries()) {
    add(at + 1, { name })
    assert.deepEqual(await reached(label), [at + 1])
  }
})

test('names that differ in case, spaces or normalization are one service', async (t) => {
  const { add, reached } = await startViews(t)
  for (const [at, name] of ['Café Agent', ' CAFÉ  agent ', 'Cafe\u0301 Agent'].entries()) add(at + 1, { name })
  add(4, { name: 'Cafe Agent' })
  for (const label of ['caf-agent', 'cafe-agent']) assert.deepEqual(await reached(label), [1, 2, 3])
})

test('a label stays with the earlier name until its last record is gone, and a permanent label stays for good', async (t) => {
  const { add, json, reached, registry } = await startViews(t)
  const first = add(1, { name: 'C++ helper' })
  add(2, { name: 'C# helper' })
  const permanent = Object.keys(await json('/v1/catalog/services')).find((label) => label !== 'c-helper') ?? ''
  // People write it into their configuration.
  assert.equal(permanent, 'c-helper--dd2b3ad66c4a')
  add(3, { name: permanent })
  change(registry, first, { status: 'inactive' })
  assert.deepEqual([await reached('c-helper'), await reached(permanent)], [[], [2]])
  change(registry, first, undefined)
  assert.deepEqual([await reached('c-helper'), await reached(permanent)], [[2], [2]])
})

test('Consul finds a service by its display name, and DNS by its name in Punycode', async (t) => {
  const { add, viaConsul, viaDns, reached } = await startViews(t)
  const ids = NAMES.map((name, at) => add(at + 1, { name }))
  for (const [at, name] of NAMES.entries()) assert.deepEqual(await viaConsul(name.toUpperCase()), [at + 1], name)
  assert.deepEqual(await viaConsul('C/C++ helper'), [])
  assert.deepEqual(await viaDns('погода'), [5])
  const id = ids[4]?.slice(-32) ?? ''
  add(20, { name: id })
  assert.deepEqual(await reached(id), [5])
})
