/** The list of MCP servers in the format of the MCP registry. */
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { fail } from '@rollcall/protocol'
import { WALL_MS } from '../../gateway/test/support/scripted-registry.ts'
import { addEntity, startGateway } from './harness.ts'

describe('the MCP registry', () => {
  const startWithServer = async (t: TestContext) => {
    const { url, registry } = await startGateway(t)
    const id = addEntity(registry, 1, {
      name: 'Flight search',
      entity_url: 'https://flights.example/mcp',
      version: '2.1.0',
      capability_summary: { protocols: ['MCP'] },
    })
    addEntity(registry, 2, { name: 'No server', entity_url: 'https://other.example' })
    return { url, registry, id, name: `internal.rollcall/flight-search-${id.slice(4, 12)}` }
  }

  test('lists the entities that speak MCP, each with a description', async (t) => {
    const { url, name } = await startWithServer(t)
    const response = await fetch(`${url}/v0.1/servers?limit=50&version=latest`)
    assert.equal(response.headers.get('access-control-allow-headers'), 'Authorization, Content-Type')
    const { servers, metadata } = await response.json()
    assert.deepEqual(metadata, { count: 1 })
    const [{ server, _meta }] = servers
    assert.equal(server.name, name)
    assert.match(server.description, /./)
    assert.deepEqual(server.remotes, [{ type: 'streamable-http', url: 'https://flights.example/mcp' }])
    assert.equal(_meta['io.modelcontextprotocol.registry/official'].isLatest, true)
  })

  test('lists the servers that changed or became active since a time, and all if the history is shorter', async (t) => {
    const { url, registry, id } = await startWithServer(t)
    const countSince = async (ms: number): Promise<number> => {
      const since = new Date(ms).toISOString()
      return (await (await fetch(`${url}/v0.1/servers?updated_since=${since}`)).json()).metadata.count
    }
    assert.equal(await countSince(WALL_MS - 500), 0)
    assert.equal(await countSince(WALL_MS - 5_000), 1)
    const change = {
      from: 'inactive',
      to: 'active',
      reason: 'beat',
      homeNode: undefined,
      atMs: WALL_MS,
      changedAtMs: 0,
    }
    registry.transitions = [{ ...change, id, name: '', kind: 'active' }]
    assert.equal(await countSince(WALL_MS - 500), 1)
  })

  test('returns a server by its name and version, however many others a search finds', async (t) => {
    const { url, registry, id, name } = await startWithServer(t)
    registry.onSearch = async () => fail('timeout', 'too many')
    const versions = `${url}/v0.1/servers/${encodeURIComponent(name)}/versions`
    assert.equal((await (await fetch(versions)).json()).servers.length, 1)
    for (const version of ['latest', '2.1.0'])
      assert.equal((await (await fetch(`${versions}/${version}`)).json()).server.name, name)
    const missing = await fetch(`${versions}/9.9.9`)
    assert.deepEqual([missing.status, await missing.json()], [404, { error: 'Server not found' }])
    const card = await fetch(`${url}/v1/entities/${id}/server-card`)
    assert.match(card.headers.get('content-type') ?? '', /^application\/mcp-server-card\+json/)
    assert.equal((await card.json()).name, name)
  })

  test('reads no entities for an unknown name', async (t) => {
    const { url, registry } = await startWithServer(t)
    await fetch(`${url}/v0.1/servers`)
    const { list } = registry.entities
    const asked: unknown[] = []
    t.mock.method(registry.entities, 'list', (filter: Parameters<typeof list>[0]) => {
      asked.push(filter)
      return list(filter)
    })
    for (const name of ['internal.rollcall/a', 'internal.rollcall/', 'x']) {
      assert.equal((await fetch(`${url}/v0.1/servers/${encodeURIComponent(name)}/versions`)).status, 404)
    }
    assert.deepEqual(asked, [])
  })
})
