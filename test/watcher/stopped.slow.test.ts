/** The address of a removed container answers nothing, so a check that is under way waits for its whole timeout. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { test } from 'node:test'
import { Watcher } from '../../packages/calls/watcher/src/loop/watcher.ts'
import { targetOf } from '../../packages/calls/watcher/src/sources/program.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { until } from '../e2e/support/wait.ts'
import { isActive, startRegistry } from './support/registry.ts'

const { node, shown } = await startRegistry()

/** Watches a server until it is active, and then lets one check hang. `report` changes what the source says about it. */
const withHangingCheck = async (t, name) => {
  const held = []
  let hangs = false
  const server = await serve({ '/': (_, response) => (hangs ? held.push(response) : response.end()) })
  const target = {
    ...targetOf({ name, url: server.url, protocol: 'http', check: '/' }),
    intervalMs: 100,
    timeoutMs: 600_000,
  }
  let want = (_) => assert.fail('the source is not followed')
  const follow = async (listener, signal) => {
    want = listener.want
    want([target])
    await once(signal, 'abort')
  }
  const events = []
  const watcher = new Watcher({
    registry: { registries: [node.url] },
    sources: [{ name, follow }],
    identity: { seed: randomBytes(32), name },
    onEvent: ({ kind }) => ['up', 'down'].includes(kind) && events.push(kind),
  })
  t.after(() => watcher.stop().then(() => server.close()))
  await shown(name, isActive)
  hangs = true
  await until(60_000, 'a check that hangs', async () => held.length > 0)
  hangs = false
  return { held: held[0], events, report: (change) => want([{ ...target, ...change }]) }
}

for (const [end, state] of [
  ['stopped', 'stopped'],
  ['crashed', 'failed'],
])
  test(`an instance that its source reports as ${end} does not wait for a check that hangs`, async (t) => {
    const { report } = await withHangingCheck(t, end)
    report({ down: 'the container was removed', end })
    await shown(end, (entity) => entity.state === state)
  })

test('an instance that returns does not wait for the check of its predecessor', async (t) => {
  const { report } = await withHangingCheck(t, 'returns')
  report({ down: 'the container was removed', end: 'stopped' })
  await shown('returns', (entity) => entity.state === 'stopped')
  report({})
  await shown('returns', isActive)
})

test('a late answer does not bring back an instance that its source reports as down', async (t) => {
  const { held, events, report } = await withHangingCheck(t, 'late')
  const closed = once(held, 'close')
  report({ down: 'the container was removed', end: 'stopped' })
  // The watcher ends the connection once it has read the status, or has given up the check.
  held.write('an endless body')
  await closed
  await shown('late', (entity) => entity.state === 'stopped')
  assert.deepEqual(events, ['down'])
})
