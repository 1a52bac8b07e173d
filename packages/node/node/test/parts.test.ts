import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { hostname } from 'node:os'
import { describe, test } from 'node:test'
import { PinoLog, PromMetrics, startMetricsServer } from '@rollcall/node'
import { publicUrl, reservePort } from '../../http/src/own-address.ts'
import { ClosingStack } from '../src/closing-stack.ts'

const lines: string[] = []
const log = new PinoLog({ level: 'debug', format: 'json', destination: { write: (line) => lines.push(line) } })

describe('closing stack', () => {
  test('closes everything once, in reverse order of opening', async () => {
    const closed: string[] = []
    const stack = new ClosingStack(log)
    stack.push('first', () => void closed.push('first'))
    stack.push('second', async () => {
      await Promise.resolve()
      closed.push('second')
    })
    assert.equal(await stack.closeAll(), true)
    assert.deepEqual(closed, ['second', 'first'])
    assert.equal(await stack.closeAll(), true)
    assert.equal(closed.length, 2)
  })

  test('a failed close is logged and the others are still closed', async () => {
    const closed: string[] = []
    const stack = new ClosingStack(log)
    stack.push('first', () => void closed.push('first'))
    stack.push('broken', () => Promise.reject(new Error('stuck')))
    assert.equal(await stack.closeAll(), false)
    assert.deepEqual(closed, ['first'])
    assert.match(lines.join(''), /failed to close broken/)
  })
})

describe('public URL', () => {
  test('is http.public_url if set', () => {
    assert.equal(publicUrl('https://a.example/r/', { host: '0.0.0.0', port: 80 }), 'https://a.example/r')
  })

  test('defaults to the listen address, with the host name for all interfaces', () => {
    assert.equal(publicUrl('', { host: '127.0.0.1', port: 8081 }), 'http://127.0.0.1:8081')
    assert.equal(publicUrl('', { host: '::1', port: 8081 }), 'http://[::1]:8081')
    assert.equal(publicUrl('', { host: '0.0.0.0', port: 8081 }), `http://${hostname()}:8081`)
  })

  test('port 0 is replaced by a free port', async () => {
    const { at, release } = await reservePort({ host: '127.0.0.1', port: 0 })
    const other = createServer().unref()
    await assert.rejects(once(other.listen(at), 'listening'), /EADDRINUSE/)
    release()
    await once(other.listen(at), 'listening')
    other.close()
    assert.ok(at.port > 0)
    assert.deepEqual((await reservePort({ host: 'a', port: 7 })).at, { host: 'a', port: 7 })
  })
})

describe('metrics server', () => {
  test('serves only /metrics', async () => {
    const metrics = new PromMetrics()
    metrics.gauge('tombstones', 3)
    const { contentType } = metrics
    const at = { host: '127.0.0.1', port: 0 }
    const server = await startMetricsServer({ ...at, contentType, text: () => metrics.text(), log })
    try {
      const answer = await fetch(`http://127.0.0.1:${server.port}/metrics`)
      assert.equal(answer.headers.get('content-type'), contentType)
      assert.match(await answer.text(), /^rollcall_tombstones 3$/m)
      assert.equal((await fetch(`http://127.0.0.1:${server.port}/v1/search`)).status, 404)
      const busy = { host: '127.0.0.1', port: server.port, contentType, log, text: () => metrics.text() }
      await assert.rejects(startMetricsServer(busy), /EADDRINUSE/)
    } finally {
      await server.stop()
    }
    await assert.rejects(fetch(`http://127.0.0.1:${server.port}/metrics`))
  })
})
