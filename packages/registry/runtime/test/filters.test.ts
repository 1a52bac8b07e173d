import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Log } from '@rollcall/core'
import { CountingMetrics, ManualClock } from '@rollcall/testkit'
import { Filters } from '../src/search/filters.ts'
import { Agent } from './support/agent.ts'
import { TestCluster } from './support/cluster.ts'

const logTo = (errors: string[]): Log => ({
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: (message) => errors.push(message),
})

const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, number) => `${prefix} ${number}`)

/** Rebuilds run in steps of the manual clock. */
const filtersOf = (terms: string[] = []) => {
  const clock = new ManualClock()
  const errors: string[] = []
  const projection = {
    isBuilt: true,
    get termCount() {
      return terms.length
    },
    terms: () => terms,
  }
  const metrics = new CountingMetrics()
  const filters = new Filters({ projection, clock, log: logTo(errors), metrics, falsePositiveRate: 0.01, run: 'run' })
  const rebuild = () => Promise.all([filters.rebuild(), clock.advanceAsync(10)])
  return { clock, errors, projection, filters, rebuild }
}

test('F2: a rebuild forgets old terms, and keeps those that are added meanwhile', async () => {
  const { filters, rebuild } = filtersOf(numbered('term', 2_500))
  await rebuild()
  filters.add('old')
  const rebuilt = rebuild()
  filters.add('new')
  assert.equal(filters.own?.mayContain('old'), true, 'the old filter stays in use')
  await rebuilt
  assert.deepEqual(
    ['old', 'new', 'term 0', 'term 2499'].map((term) => filters.own?.mayContain(term)),
    [false, true, true, true],
  )
})

test('F2a: a filter with more terms than its capacity is rebuilt once it is read', async () => {
  const terms: string[] = []
  const { clock, filters, rebuild } = filtersOf(terms)
  await rebuild()
  terms.push(...numbered('term', 2 * (filters.own?.capacity ?? 0)))
  for (const term of terms) filters.add(term)
  await clock.advanceAsync(10)
  assert.ok((filters.own?.capacity ?? 0) < terms.length)
  filters.read([])
  await clock.advanceAsync(10)
  assert.ok((filters.own?.capacity ?? 0) > terms.length)
})

test('F2: before the index is complete, there is no filter to read', async () => {
  const { projection, filters, rebuild } = filtersOf(['early'])
  projection.isBuilt = false
  filters.add('early')
  await rebuild()
  assert.equal(filters.read([]), undefined)
})

test('F2: a failed rebuild is logged, and the next one works', async () => {
  const { errors, projection, filters, rebuild } = filtersOf(['a'])
  const { terms } = projection
  projection.terms = () => {
    throw new Error('no terms')
  }
  await rebuild()
  assert.deepEqual(errors, ['filter rebuild failed; keeping the old filter'])
  projection.terms = terms
  await rebuild()
  assert.equal(filters.own?.mayContain('a'), true)
})

test('X2: a reader that applies the changes has the filter, also after rebuilds, and an unchanged filter keeps its version', async () => {
  const terms = numbered('term', 20_000)
  const { filters, rebuild } = filtersOf(terms)
  await rebuild()
  const first = filters.read([])
  assert.ok(first)
  const copy = first.bytes.slice()
  await rebuild()
  assert.equal(filters.read([])?.version, first.version)

  let { version } = first
  for (let round = 0; round < 3; round += 1) {
    const added = numbered(`round ${round}`, 20)
    terms.splice(0, 10, ...added)
    for (const term of added) filters.add(term)
    filters.read([])
    if (round > 0) await rebuild()
    const next = filters.read(['other.1', version])
    assert.ok(next?.changes && next.changes.positions.length < copy.length / 50)
    for (const position of next.changes.positions) copy[position] = next.bytes[position] ?? 0
    assert.deepEqual(copy, filters.own?.bits.bytes)
    version = next.version
  }
})

test('X2: a version whose changes are no longer kept, or that never existed, gets the whole filter', async () => {
  const { filters, rebuild } = filtersOf(numbered('term', 2_000))
  await rebuild()
  const version = filters.read([])?.version ?? ''
  for (const term of numbered('later', 300)) {
    filters.add(term)
    filters.read([])
  }
  for (const known of [version, 'run.999999', 'run.x', 'other.1'])
    assert.equal(filters.read([known])?.changes, undefined)
})

test('F2a: filters are not exchanged within a cluster, so peers cannot make a node fetch and store theirs', async () => {
  const cluster = new TestCluster(2)
  const requested = new Set<string>()
  await cluster.start()
  try {
    const { mesh } = cluster.node(0)
    assert.ok(mesh)
    const request = mesh.request.bind(mesh)
    mesh.request = (peer, protocol, ...rest) => {
      requested.add(protocol)
      return request(peer, protocol, ...rest)
    }
    const agent = new Agent(0)
    await cluster.node(1).register(agent)
    await cluster.node(1).beat(agent)
    await cluster.pass(60_000)
    assert.deepEqual([...requested].sort(), ['/rollcall/report/1', '/rollcall/sync/1'])
  } finally {
    await cluster.stop()
  }
})
