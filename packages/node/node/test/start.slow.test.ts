import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { type Config, mintToken, type RunningNode, StartError, startNode } from '@rollcall/node'
import { configIn, newFolder, readJson, removeFolders, until } from './node-kit.ts'

after(removeFolders)

const withNode = async (config: Config, use: (node: RunningNode) => Promise<void>): Promise<void> => {
  const node = await startNode(config)
  try {
    await use(node)
  } finally {
    assert.equal(await node.stop(), true)
  }
}

const rejection = async (config: Config): Promise<string> => {
  try {
    const node = await startNode(config)
    await node.stop()
  } catch (error) {
    if (error instanceof StartError) return error.message
    throw error
  }
  throw new Error('the node started')
}

describe('a running node', () => {
  test('serves its API and metrics, and keeps its identity across a restart', async () => {
    const folder = newFolder()
    const tokens = join(folder, 'tokens')
    const headers = { authorization: `Bearer ${mintToken(tokens, '', 'read').token}` }
    let id = ''
    await withNode(configIn(folder, `security.admin_token_file=${tokens}`), async (node) => {
      id = node.registry.cluster.nodeId
      assert.deepEqual(await readJson(`${node.url}/ready`), { ready: true })
      assert.equal((await readJson(`${node.url}/v1/info`)).name, 'tested')
      assert.equal((await readJson(`${node.url}/v1/cluster`)).node_id, id)
      const metrics = await (await fetch(`${node.url}/metrics`, { headers })).text()
      assert.match(metrics, /^rollcall_tombstones 0$/m)
      assert.match(node.meshAddresses[0] ?? '', new RegExp(`^/ip4/127\\.0\\.0\\.1/tcp/\\d+/ws/p2p/${id}$`))
    })
    assert.ok(existsSync(join(folder, 'search-index')))
    await withNode(configIn(folder), async (node) => assert.equal(node.registry.cluster.nodeId, id))
  })

  test('S3: two joined nodes converge, and one detects that the other has stopped', async () => {
    await withNode(configIn(newFolder()), async (one) => {
      const join = `mesh.join=${one.meshAddresses[0]}`
      await withNode(configIn(newFolder(), join), async (other) => {
        await until('both say that they are converged', async () => {
          const answers = await Promise.all([one, other].map(({ url }) => readJson(`${url}/v1/cluster`)))
          return answers.every(
            ({ converged, nodes }) => converged === true && Array.isArray(nodes) && nodes.length === 2,
          )
            ? true
            : undefined
        })
      })
      await until('the connection is gone', () =>
        one.registry.cluster.view().nodes.every(({ self, connected }) => self || !connected) ? true : undefined,
      )
    })
  })

  test('serves metrics on a separate address', async () => {
    const at = createServer().listen(0, '127.0.0.1')
    await once(at, 'listening')
    const address = at.address()
    const port = typeof address === 'object' && address !== null ? address.port : 0
    at.close()
    await once(at, 'close')
    await withNode(configIn(newFolder(), `metrics.listen=127.0.0.1:${port}`), async () => {
      const answer = await fetch(`http://127.0.0.1:${port}/metrics`)
      assert.match(await answer.text(), /^# TYPE rollcall_entities gauge$/m)
    })
  })

  test('stops once for repeated calls', async () => {
    const node = await startNode(configIn(newFolder()))
    assert.deepEqual(await Promise.all([node.stop(), node.stop()]), [true, true])
    await assert.rejects(fetch(`${node.url}/health`))
  })
})

describe('a failed start names the cause and leaves nothing open', () => {
  test('the data directory is in use', async () => {
    const folder = newFolder()
    await withNode(configIn(folder), async () => {
      assert.equal(
        await rejection(configIn(folder)),
        `data directory ${folder} is in use by another node. Stop that node or choose another directory with --data.`,
      )
    })
    await withNode(configIn(folder), async () => undefined)
  })

  test('F3: an edge node without an invitation does not start a cluster of its own', async () => {
    const folder = newFolder()
    const missing = `mesh.cluster_key_file=${join(folder, 'missing.key')}`
    assert.match(await rejection(configIn(folder, 'node.mode=edge', missing)), /rollcall cluster invite/)
    assert.equal(existsSync(join(folder, 'missing.key')), false)
  })

  test('an address of the API, mesh, metrics, DNS or relay is in use', async () => {
    const folder = newFolder()
    await withNode(configIn(newFolder()), async (node) => {
      const http = `${node.http.host}:${node.http.port}`
      assert.match(await rejection(configIn(folder, `http.listen=${http}`)), /^http\.listen .* is already in use\./)
      assert.match(
        await rejection(configIn(folder, `metrics.listen=${http}`)),
        /^metrics\.listen .* is already in use\./,
      )
      assert.match(await rejection(configIn(folder, `dns.listen=${http}`)), /^dns\.listen .* is already in use\./)
      assert.match(await rejection(configIn(folder, `relay.listen=${http}`)), /^relay\.listen .* is already in use\./)
      const mesh = node.meshAddresses[0]?.replace(/\/p2p\/.*/, '')
      assert.match(await rejection(configIn(folder, `mesh.listen=${mesh}`)), /^mesh\.listen .* is already in use\./)
    })
    // Each failed start had opened the store and must have closed it.
    await withNode(configIn(folder), async () => undefined)
  })

  test('a TLS file is missing; no cluster key is created', async () => {
    const folder = newFolder()
    const settings = ['mesh.cluster_key_file=', 'http.tls_certificate_file=/missing.pem']
    assert.match(await rejection(configIn(folder, ...settings)), /http\.tls_certificate_file.*ENOENT/)
    assert.equal(existsSync(folder), false)
  })

  test('the data directory cannot be created, or the cluster key is invalid', async () => {
    assert.match(await rejection(configIn('/dev/null/x')), /^cannot use data directory \/dev\/null\/x: ENOTDIR/)
    assert.match(
      await rejection(configIn(newFolder(), 'mesh.cluster_key_file=/dev/null')),
      /^invalid cluster key \/dev\/null: expected 32 bytes, got 0\./,
    )
  })
})
