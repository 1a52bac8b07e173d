/** However a server is registered, it is checked, or shown as not checked. `--expose` gives callers only the path that it names. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { keyPairOf, writeKeyFile } from '@rollcall/identity/node'
import { RELAY } from '../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { hasFailed, isActive, startRegistry } from './support/registry.ts'

const { node, client, newDesk, shown } = await startRegistry([RELAY])
const page = (_, response) => response.end('hello')
const isHealthy = ({ state }) => state === 'healthy'

/** The watcher cannot update a record in this form. */
const registerAsZynd = async (desk, url) => {
  await writeKeyFile(
    desk.path('.rollcall/key.json'),
    keyPairOf(createHash('sha256').update('test agent zynd').digest()),
  )
  assert.equal((await new ZyndAgent('zynd').register(node.url, { entity_url: url })).status, 201)
}

test('a plain server that dies is down, in every form of run', async (t) => {
  const [web, api] = [await serve({ '/': page }), await serve({})]
  t.after(() => Promise.all([web.close(), api.close()]))
  const FORMS = {
    named: ['--name', 'named', '--url', web.url],
    unread: ['--name', 'unread', '--url', web.url, '--no-detect'],
    wrapped: ['--name', 'wrapped', '--url', web.url, '--', 'sleep', '600'],
    rootless: ['--name', 'rootless', '--url', api.url],
    registered: [],
    zynd: [],
  }
  for (const [name, args] of Object.entries(FORMS)) {
    const desk = await newDesk()
    if (name === 'registered') await desk.call(['register', '--name', name, '--url', web.url])
    if (name === 'zynd') await registerAsZynd(desk, web.url)
    desk.start(['run', ...args])
  }
  for (const name of Object.keys(FORMS)) await shown(name, isHealthy)
  await Promise.all([web.close(), api.close()])
  for (const name of Object.keys(FORMS)) {
    await shown(name, (entity) => hasFailed(entity) && /ECONNREFUSED/.test(entity.health?.check))
    assert.equal((await client.service(name)).state, 'down')
  }
})

test('with --check none, no surface calls an instance healthy, or gives it an uptime', async (t) => {
  const web = await serve({ '/': page })
  t.after(web.close)
  const desk = await newDesk()
  desk.start(['run', '--name', 'blind', '--url', web.url, '--check', 'none'])
  const { entity_id: id, state } = await shown('blind', isActive)
  const service = await client.service('blind')
  assert.deepEqual([state, service.state, service.uptime_percent], ['not_checked', 'not_checked', null])
  for (const words of [
    ['ls', 'blind'],
    ['info', 'blind'],
    ['info', id],
    ['history', 'blind'],
    ['history', id],
    ['search', 'blind'],
    ['doctor', id],
  ]) {
    const { stdout } = await desk.call(words)
    assert.match(stdout, /not checked/, words[0])
    assert.doesNotMatch(stdout.replace(/.*cluster.*/g, ''), /healthy|100(?:\.0*)? ?%/, words[0])
  }
})

test('--expose with a path gives callers only that path, and those below it', async (t) => {
  const paths = ['/mcp', '/mcp/', '/mcp/tasks', '/', '/admin', '/mcpx', '/MCP', '/mcp;x', '//mcp', '/mcp%2F']
  const local = await serve(Object.fromEntries(paths.map((path) => [path, page])))
  t.after(local.close)
  const args = ['--name', 'narrow', '--expose', `${new URL(local.url).port}/mcp`, '--allow', 'anyone']
  ;(await newDesk()).start(['run', ...args])
  const root = (await shown('narrow', isActive)).entity_url.replace(/\/mcp$/, '')
  await until(30_000, 'the tunnel', async () => (await fetch(`${root}/mcp`)).ok)
  const statuses = await Promise.all(paths.map(async (path) => (await fetch(`${root}${path}?to=/mcp/`)).status))
  assert.deepEqual(statuses, [200, 200, 200, 403, 403, 403, 403, 403, 403, 403])
})
