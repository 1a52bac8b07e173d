import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { nodeWebSocket } from '../src/node.ts'

const CASES = [
  ['the reason of the node', '{"message":"this node is draining"}', 'this node is draining (HTTP 503)'],
  ['the status of a proxy', '<h1>Unavailable</h1>', 'the server rejected the WebSocket (HTTP 503)'],
  [
    'only the status of an endless response',
    `{"message":"${'a'.repeat(100_000)}"}`,
    'the server rejected the WebSocket (HTTP 503)',
  ],
  [
    'only the status if the reason has control characters',
    JSON.stringify({ message: 'a\nforged line' }),
    'the server rejected the WebSocket (HTTP 503)',
  ],
] as const

for (const [what, body, expected] of CASES) {
  test(`a rejected WebSocket reports ${what}`, { timeout: 9_000 }, async (t) => {
    const server = createServer((_, response) => {
      response.writeHead(503).write(body)
      if (body.length < 1_000) response.end()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close())
    const socket = new nodeWebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
    const errors: unknown[] = []
    socket.addEventListener('error', (event) => errors.push('message' in event && event.message))
    await new Promise((resolve) => socket.addEventListener('close', resolve))
    assert.equal(errors[0], expected)
  })
}
