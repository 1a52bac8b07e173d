/** Each option of `rollcall run` works, or is named in a warning with the reason. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { after, describe, test } from 'node:test'
import { RELAY, reachable } from '../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { until } from '../e2e/support/wait.ts'
import { isActive, startRegistry } from './support/registry.ts'

const { newDesk, shown } = await startRegistry([RELAY])
const servers = await new ManyServers().start()
after(() => servers.stop())
const url = `${servers.url}/mcp/one`

const warningsOf = async (args, environment) => {
  const running = (await newDesk()).start(['run', ...args], environment)
  await running.printed(/registered /)
  running.kill('SIGTERM')
  return (await running.ended).stderr.match(/\S+ has no effect.*/g)
}

describe('options of run', { concurrency: 3 }, () => {
  test('--drain lets a call through --expose end, also without a command', async (t) => {
    const calls = []
    const local = await serve({
      '/hello': (_, response) => response.end(),
      '/slow': (_, response) => calls.push(response),
    })
    t.after(local.close)
    const args = ['--name', 'drained', '--expose', new URL(local.url).port, '--allow', 'anyone', '--drain', '10m']
    const running = (await newDesk()).start(['run', ...args])
    const root = (await shown('drained', isActive)).entity_url.replace(/\/$/, '')
    await reachable(root)
    const answer = fetch(`${root}/slow`)
    await until(30_000, 'the call arrives', async () => calls.length === 1)
    running.kill('SIGTERM')
    await shown('drained', (entity) => !isActive(entity))
    // Longer than the time that a tunnel gives its calls when it stops.
    setTimeout(() => calls[0].end('done'), 4_000)
    assert.equal(await (await answer).text(), 'done')
  })

  test('--protocol and --set capability_summary are both kept', async () => {
    const set = ['--set', 'capability_summary={"skills":["tides"]}']
    ;(await newDesk()).start([
      'run',
      '--name',
      'both',
      '--url',
      `${servers.url}/web`,
      '--protocol',
      'a2a',
      '--no-detect',
      ...set,
    ])
    assert.deepEqual((await shown('both', isActive)).capability_summary, { skills: ['tides'], protocols: ['a2a'] })
  })

  test('a URL that is only checked is registered at once, because it will tell no name', async () => {
    let checks = 0
    const local = await serve({ '/health': (_, response) => response.end(String(++checks)) })
    after(local.close)
    const args = ['--url', local.url, '--protocol', 'http', '--check', '/health']
    await (await newDesk()).start(['run', ...args]).printed(/registered /)
    assert.ok(checks <= 2, `${checks} checks`)
  })

  test('one entity warns of each option that the others leave without effect', async () => {
    const idle = ['--drain', '1s', '--foreground', '--timeout', '1s', '--refresh', '1m', '--publish-private-tools']
    assert.deepEqual(await warningsOf(['--name', 'idle', '--url', url, '--no-detect', '--check', 'none', ...idle]), [
      '--drain has no effect: there is no command after --',
      '--foreground has no effect: there is no command after --',
      '--timeout has no effect: nothing is checked or read',
      '--refresh has no effect: detection is off',
      '--publish-private-tools has no effect: detection is off',
    ])
  })

  test('options that work cause no warning', async () => {
    const used = ['--timeout', '9s', '--refresh', 'never', '--header', 'a: b', '--publish-private-tools']
    assert.equal(await warningsOf(['--name', 'used', '--url', url, ...used]), null)
  })

  test('a fleet warns of ROLLCALL_SERVICE, and of members without effect', async () => {
    const file = (await newDesk()).path('services.yaml')
    const services = [{ name: 'tcp', url, protocol: 'http', check: 'tcp', headers: { a: 'b' }, refresh: '1m' }]
    writeFileSync(file, JSON.stringify({ services }))
    assert.deepEqual(await warningsOf(['--file', file], { ROLLCALL_SERVICE: 'made-up' }), [
      'ROLLCALL_SERVICE has no effect: it is the secret of a single service',
      'headers has no effect: no HTTP request is sent',
      'refresh has no effect: nothing is read of plain HTTP',
    ])
  })

  test('--developer-key warns if the entity was registered without it', async () => {
    const desk = await newDesk()
    const team = desk.path('team.json')
    await desk.call(['keys', 'new', '--key', team])
    assert.equal((await desk.call(['register', '--name', 'older', '--url', url])).code, 0)
    await desk.start(['run', '--developer-key', team]).printed(/--developer-key has no effect: /)
  })
})
