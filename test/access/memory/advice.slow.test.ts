/** A refusal names its true reason, and the cluster key stands in for a token. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { KEY_PROOF_HEADER } from '@rollcall/protocol'
import { until } from '../../e2e/support/wait.ts'
import { clusterInMemory } from './clusters.ts'

const cluster = clusterInMemory()
after(() => cluster.clear())
await cluster.start('full', ['access.read=token'])
const edge = await cluster.start('edge', ['access.read=token', 'node.mode=edge'])

const refusalAt = async ({ url }, path, token, body) => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const response = await fetch(url + path, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) })
  const { error, message = error?.message } = await response.json()
  return `${response.status} ${message}`
}

test('an edge node tells why a token has ended, as a full node does', async (t) => {
  // In a private cluster, the edge node refuses these requests itself.
  const cluster = clusterInMemory()
  t.after(() => cluster.clear())
  const [full, edge] = [await cluster.start('full', []), await cluster.start('edge', ['node.mode=edge'])]
  const [revoked, expired] = [
    await cluster.mint('--scope search,call'),
    await cluster.mint('--scope search --expires 3s'),
  ]
  await cluster.command(`token revoke --cluster ${revoked}`)
  await cluster.agreed()
  await until(30_000, 'the expiry', async () => /expired/.test(await refusalAt(full, '/mcp/a/b', expired)))
  const requests = [
    ['/mcp/payments/ledger', { jsonrpc: '2.0', id: 1, method: 'ping' }],
    ['/v1/calls', { id: 'a:b' }],
    ['/v1/audit/calls'],
  ]
  for (const token of [revoked, expired, 'rcc_unknown'])
    for (const [path, body] of requests)
      assert.equal(await refusalAt(edge, path, token, body), await refusalAt(full, path, token, body))
})

test('a wrong token does not open a private edge node whose full node is open', async (t) => {
  const cluster = clusterInMemory()
  t.after(() => cluster.clear())
  await cluster.start('full', [])
  const edge = await cluster.start('edge', ['access.read=token', 'node.mode=edge'])
  const valid = await cluster.mint('--scope search')
  const id = (await cluster.command('keys new --quiet')).stdout
  await cluster.command('register --name hidden --url http://hidden.example')
  // Only the full node can tell whether a key owns the entity, so the edge node passes on every request that has a proof.
  const statusWith = async (token) => {
    const headers = { authorization: `Bearer ${token}`, [KEY_PROOF_HEADER]: 'no proof' }
    return (await fetch(`${edge.url}/v1/entities/${id}`, { headers })).status
  }
  assert.deepEqual([await statusWith(valid), await statusWith('rcc_unknown')], [200, 400])
})

test('cluster remove finds a node by its name with the cluster key alone', async () => {
  const key = `mesh.cluster_key_file=${join(cluster.folder, 'cluster.key')}`
  const { code, stdout, stderr } = await cluster.command(`cluster remove edge --set ${key}`)
  assert.deepEqual([code, stdout], [0, `removed ${edge.registry.cluster.nodeId} from the cluster`], stderr)
})

test('the page on logins has the traps of the parameter resource, which MCP clients send', () => {
  const page = readFileSync(new URL('../../../docs/login.md', import.meta.url), 'utf8')
  assert.match(page, /AADSTS9010010.*identifier URI/)
  assert.match(page, /Auth0.*Resource Parameter Compatibility Profile/)
})
