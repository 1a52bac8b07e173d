/** `info`, `doctor` and `resolve` for suspect and failed entities, and for services. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { atDesk } from './command.ts'

const instance = (digit: string, members: JsonObject) => ({
  entity_id: `zns:${digit.repeat(32)}`,
  name: 'checkout',
  entity_url: `http://${digit}`,
  status: 'active',
  suspect: false,
  service_id: 'shop-service',
  ...members,
})
const healthy = instance('a', { labels: { env: 'prod' } })
const suspect = instance('b', { suspect: true })
const failed = instance('c', { status: 'inactive', inactive_reason: 'check_failed' })

test('commands tell suspect and failed entities from healthy ones, and take the name of a service', (t) =>
  atDesk(async (desk) => {
    let instances = [healthy, suspect, failed]
    const answer = (path: string): JsonObject | undefined => {
      if (path.startsWith('/v1/search')) return { results: instances, total_found: instances.length }
      if (/^\/v1\/services\/((shop\/)?checkout|shop-service)\b/.test(path)) {
        const service = { service_id: 'shop-service', name: 'checkout', status: 'degraded', expire_seconds: 60 }
        return { ...service, counts: { healthy: 1, total: 3 }, versions: [], keys: [], instances, instances_total: 3 }
      }
      if (path.startsWith('/v1/resolve')) return healthy
      if (path === '/v1/cluster') return { converged: true, nodes: [{ node_id: 'a', name: 'a', url: '', self: true }] }
      return path === '/health' ? { status: 'ok' } : instances.find(({ entity_id: id }) => path.includes(id))
    }
    const server = createServer(({ url = '' }, response) => {
      const body = answer(decodeURIComponent(url))
      response.writeHead(body === undefined ? 404 : 200, { 'content-type': 'application/json' })
      response.end(JSON.stringify(body ?? { error: 'not_found', message: 'not found' }))
    }).listen(0, '127.0.0.1')
    t.after(() => server.close())
    await once(server, 'listening')
    const registry = `--registry=127.0.0.1:${(server.address() as AddressInfo).port}`
    const printed = async (...args: readonly string[]): Promise<string> => {
      const { stdout, stderr } = await desk.call([...args, registry])
      return stdout + stderr
    }

    assert.match(await printed('info', healthy.entity_id), /^name.*\nstate +healthy\nurl .*shop-service.*env:prod/s)
    assert.match(await printed('info', failed.entity_id), /state +failed \(its check failed\)\n/)
    assert.match(await printed('doctor', failed.entity_id), /fail +status +not running, failed \(its check failed\)/)
    for (const name of ['checkout', 'shop/checkout']) {
      assert.equal(await printed('info', name, '--quiet'), 'degraded\n')
      assert.match(await printed('doctor', name), /fail +status +suspect/)
    }
    assert.equal(await printed('resolve', 'checkout', '--quiet'), `${healthy.entity_id}\n`)
    instances = [suspect, failed]
    assert.match(await printed('resolve', 'checkout'), /^http:\/\/b\nstate +suspect/)
    instances = [failed]
    assert.match(await printed('resolve', 'checkout'), /no healthy instance/)

    instances = [{ ...healthy, name: 'Cafe\u0301' }]
    assert.equal(await printed('info', ' CAFÉ ', '--quiet'), 'active\n')
  }))
