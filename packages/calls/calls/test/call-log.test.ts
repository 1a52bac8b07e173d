import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rowsOf } from '@rollcall/module'
import { ManualClock, MemoryStore } from '@rollcall/testkit'
import { CallLog } from '../src/log/call-log.ts'
import { MergedLog } from '../src/log/merge.ts'
import { LoggedEnds } from '../src/log/task-ends.ts'
import { uncalledJson } from '../src/log/usage.ts'

const CALL = { subject: 'token:1', note: '', address: '', team: '', service: 'ledger' }
const toolsIn = async (log) => (await log.find({ sinceMs: 0, limit: 10 })).lines.map(({ tool }) => tool)

const newHost = async () => {
  const store = new MemoryStore()
  await store.open()
  return { clock: new ManualClock(), rows: rowsOf(store, 'calls'), log: { warn: assert.fail } }
}

test('a call that was running at a crash stays in the log, and later lines follow it', async () => {
  const host = await newHost()
  const crashed = await CallLog.open(host)
  crashed.begin({ ...CALL, tool: 'first' })
  await host.clock.advanceAsync(200)
  const log = await CallLog.open(host)
  log.begin({ ...CALL, tool: 'second' }).end({ outcome: 'ok', durationMs: 1 })
  const { lines } = await log.find({ sinceMs: 0, limit: 10 })
  assert.deepEqual(
    lines.map(({ tool, outcome }) => `${tool} ${outcome}`),
    ['second ok', 'first undefined'],
  )
})

test('R11: the log is bounded by size and by age', async () => {
  const host = await newHost()
  const log = await CallLog.open(host, 2)
  for (const tool of ['a', 'b', 'c']) log.begin({ ...CALL, tool })
  await host.clock.advanceAsync(60_000)
  assert.deepEqual(await toolsIn(log), ['c', 'b'])
  host.clock.stepWall(90 * 86_400_000)
  log.begin({ ...CALL, tool: 'd' })
  await host.clock.advanceAsync(60_000)
  assert.deepEqual(await toolsIn(log), ['d'])
})

test('R11a: only an instance of the called service ends a task, and only its first report counts', async () => {
  const host = await newHost()
  const log = await CallLog.open(host)
  const nobody = () => undefined
  const alone = {
    ...host,
    registry: { vitals: { members: () => [] }, cluster: { nodeId: 'a' } },
    peers: { connected: () => [] },
  }
  const ends = await LoggedEnds.open(alone, log, { count: nobody, printEnd: nobody })
  const line = log.begin({ ...CALL, tool: 'ask' })
  line.noteTask('key')
  line.end({ task: 'open' })
  const report = async (from, state) => {
    const reporting = { team: '', service: 'ledger', instance: { id: 'one', name: '' }, ...from }
    await ends.take(reporting, [{ key: 'key', state, ago_ms: 0 }])
    return (await log.find({ sinceMs: 0, limit: 10 })).lines.map(({ task }) => task)
  }
  assert.deepEqual(await report({ service: 'payroll' }, 'completed'), ['open'])
  assert.deepEqual(await report({ team: 'other' }, 'completed'), ['open'])
  assert.deepEqual(await report({}, 'failed'), ['failed'])
  assert.deepEqual(await report({}, 'completed'), ['failed'])
})

test('services beyond the busiest 200 count as called, and a full log shortens the time without calls', async () => {
  const [here, there] = [await newHost(), await newHost()]
  const [own, full] = [await CallLog.open(here), await CallLog.open(there, 300)]
  for (const log of [own, full]) log.begin({ ...CALL, service: log === own ? 'early' : 'deleted', tool: 'a' })
  await there.clock.advanceAsync(1_000)
  const [since, names] = [
    new Date(there.clock.wallMs()).toISOString(),
    Array.from({ length: 300 }, (_, at) => `s${at}`),
  ]
  for (const service of names) full.begin({ ...CALL, service, tool: 'a' })
  await there.clock.advanceAsync(60_000)
  const request = async (_, body) => Buffer.from(JSON.stringify(await full.find(JSON.parse(Buffer.from(body)).find)))
  const registry = { cluster: { nodeId: 'a' }, vitals: { members: () => ['b'], member: () => undefined } }
  const merged = new MergedLog({ ...here, registry, info: { name: 'a' }, peers: { request } }, own)
  const offers = { all: () => [...names, 'Early', 'deleted'].map((name) => ({ service: { name } })) }
  const filter = { sinceMs: 0, limit: 0 }
  assert.deepEqual(uncalledJson(offers, filter, await merged.summary(filter, 60_000)), {
    services: ['deleted'],
    since,
    complete: true,
  })
})
