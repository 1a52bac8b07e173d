import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { atBuiltDesk } from '../../cli/test/command.ts'

const ID = `zns:${'a'.repeat(32)}`
const nodes = (state: string): JsonObject[] => [
  { node_id: 'a', name: 'node-a', url: '', self: true, state: 'alive' },
  { node_id: 'b', name: 'node-b', url: '', self: false, state },
]

/** Starts a server that answers like a node with this status and one inactive agent. Returns the options that name it. */
const registryWith = async (t: TestContext, cluster: JsonObject): Promise<string[]> => {
  const server = createServer(({ url = '' }, response) => {
    const entity = { entity_id: ID, status: 'inactive' }
    const body = url === '/v1/cluster' ? cluster : url.startsWith('/v1/entities') ? entity : { status: 'ok' }
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  }).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  return ['--registry', `http://127.0.0.1:${(server.address() as AddressInfo).port}`]
}

test('one side of a split is not shown as healthy', (t) =>
  atBuiltDesk(async (desk) => {
    const registry = await registryWith(t, {
      converged: true,
      whole: false,
      healthy: false,
      missing: ['b'],
      warnings: [],
      nodes: nodes('dead'),
    })
    assert.equal((await desk.call(['node', 'status', '--quiet', ...registry])).stdout, 'incomplete\n')
    assert.match((await desk.call(['node', 'status', ...registry])).stdout, /^instances {2}\S.*^peers {6}\S/ms)
    for (const verb of ['status', 'peers']) {
      assert.match(
        (await desk.call(['node', verb, ...registry])).stdout,
        /not healthy.*\n.*no status arrives from node-b/,
      )
    }
    assert.match((await desk.call(['doctor', ...registry])).stdout, /fail +cluster +no status arrives from node-b/)
  }))

test('the doctor blames the nodes for an inactive agent if their thresholds differ', (t) =>
  atBuiltDesk(async (desk) => {
    const warnings = [{ kind: 'settings_differ', nodes: ['b'], text: 'node-b has another threshold.' }]
    const registry = await registryWith(t, {
      converged: true,
      whole: true,
      healthy: false,
      missing: [],
      warnings,
      nodes: nodes('alive'),
    })
    const { stdout } = await desk.call(['doctor', ID, ...registry])
    assert.match(stdout, /fail +status +not running.*node-b has another threshold.*\n.*Repair the cluster first/)
    assert.doesNotMatch(stdout, /Send heartbeats/)
    assert.equal((await desk.call(['node', 'status', '--quiet', ...registry])).stdout, 'unhealthy\n')
  }))
