/** The address of a removed container answers nothing, so a check that is under way waits for its whole timeout. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { test } from 'node:test'
import { Watcher } from '../../packages/watcher/src/loop/watcher.ts'
import { targetOf } from '../../packages/watcher/src/sources/program.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { until } from '../e2e/support/wait.ts'
import { isActive, startRegistry } from './support/registry.ts'

const { node, shown } = await startRegistry()

for (const [end, state] of [
  ['stopped', 'stopped'],
  ['crashed', 'failed'],
])
  test(`an instance that its source reports as ${end} does not wait for a check that hangs`, async (t) => {
    const held = []
    let hangs = false
    const server = await serve({ '/': (_, response) => (hangs ? held.push(response) : response.end()) })
    const target = {
      ...targetOf({ name: end, url: server.url, protocol: 'http', check: '/' }),
      intervalMs: 100,
      timeoutMs: 600_000,
    }
    const events = []
    let want = (_) => assert.fail('the source is not followed')
    const follow = async (listener, signal) => {
      want = listener.want
      want([target])
      await once(signal, 'abort')
    }
    const watcher = new Watcher({
      registry: { registries: [node.url] },
      sources: [{ name: end, follow }],
      identity: { seed: randomBytes(32), name: end },
      onEvent: ({ kind }) => events.push(kind),
    })
    t.after(() => watcher.stop().then(() => server.close()))
    const holdCheck = () => until(60_000, 'a check that hangs', async () => held.length > 0)
    await shown(end, isActive)
    hangs = true
    await holdCheck()

    want([{ ...target, down: 'the container was removed', end }])
    await shown(end, (entity) => entity.state === state)

    // A late answer must not bring it back. The watcher ends the connection once it has read the status.
    const late = held.pop()
    late.write('an endless body')
    await once(late, 'close')
    want([target])
    await holdCheck()
    assert.deepEqual(
      events.filter((kind) => kind === 'up' || kind === 'down'),
      ['down'],
    )
    hangs = false
    held.pop().end()
    await shown(end, isActive)
  })
