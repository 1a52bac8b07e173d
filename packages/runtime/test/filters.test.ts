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

/** Rebuilds run in steps of the manual clock. */
const filtersOf = (...parts: readonly (readonly string[])[]) => {
  const clock = new ManualClock()
  const errors: string[] = []
  const projection = { isBuilt: true, termCount: parts.flat().length, homeTerms: () => parts }
  const filters = new Filters({
    projection,
    clock,
    log: logTo(errors),
    metrics: new CountingMetrics(),
    falsePositiveRate: 0.01,
  })
  return { clock, errors, projection, filters }
}

test('F2: a rebuild forgets old terms, and keeps those that are added meanwhile', async () => {
  const { clock, filters } = filtersOf(['first'], [], ['last'])
  filters.add(['old'])
  const rebuilt = filters.rebuild()
  filters.add(['new'])
  assert.equal(filters.own.mayContain('old'), true, 'the old filter stays in use')
  await clock.advanceAsync(10)
  await rebuilt
  assert.deepEqual(
    ['old', 'new', 'first', 'last'].map((term) => filters.own.mayContain(term)),
    [false, true, true, true],
  )
})

test('F2: a filter is rebuilt as soon as it has more terms than its capacity', async () => {
  const { projection, filters } = filtersOf()
  const { capacity } = filters.own
  const terms = Array.from({ length: 2 * capacity }, (_, number) => `term ${number}`)
  projection.termCount = terms.length
  for (const term of terms) filters.add([term])
  await new Promise((resolve) => setImmediate(resolve))
  assert.ok(filters.own.capacity > terms.length)
})

test('F2: before the index is complete, no filter is built from it', async () => {
  const { projection, filters } = filtersOf()
  projection.isBuilt = false
  filters.add(['early'])
  await filters.rebuild()
  assert.equal(filters.own.mayContain('early'), true)
})

test('F2: a failed rebuild is logged, and the next one works', async () => {
  const { clock, errors, projection, filters } = filtersOf(['a'])
  const { homeTerms } = projection
  projection.homeTerms = () => {
    throw new Error('no terms')
  }
  await filters.rebuild()
  assert.deepEqual(errors, ['filter rebuild failed; keeping the old filter'])
  projection.homeTerms = homeTerms
  const rebuilt = filters.rebuild()
  await clock.advanceAsync(10)
  await rebuilt
  assert.equal(filters.own.mayContain('a'), true)
})

test('F2a: filters are not exchanged, so peers cannot make a node fetch and store theirs', async () => {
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
