/** Many large results at once: for callers that read slowly, and at a watcher with little memory. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { test } from 'node:test'
import { killWithThisProcess, ROLLCALL } from '../../../../../test/e2e/support/node-process.ts'
import { company } from './support/company.ts'
import { startLedger } from './support/ledger.ts'

const { cluster, a, payments, support, callable, plainOf, atEnd } = await company()
const BYTES = 7_000_000
const ledger = await startLedger()
atEnd(ledger.close)
const result = { content: [{ type: 'text', text: 'x'.repeat(BYTES) }] }
ledger.answer = () => result

const file = join(cluster.folder, 'services.json')
writeFileSync(file, JSON.stringify({ services: [{ name: 'ledger', url: ledger.url, callable: true }] }))
// The heap that Node.js chooses in a container of 256 MiB.
const words = ['--max-old-space-size=128', ROLLCALL, 'run', '--file', file, '--key', join(cluster.folder, 'key.json')]
const env = { HOME: cluster.folder, ROLLCALL_REGISTRY_URL: a.url, ROLLCALL_TOKEN: payments }
const watcher = spawn(process.execPath, words, { env, stdio: 'ignore' })
killWithThisProcess(watcher)
atEnd(() => watcher.kill('SIGKILL'))
await callable('payments/ledger:get_balance', a)

/** Resolves with a response that nobody reads yet. */
const begin = async (path, body, more) => {
  const accept = 'application/json, text/event-stream'
  const headers = { authorization: `Bearer ${support}`, 'content-type': 'application/json', accept, ...more }
  const sent = request(a.url + path, { method: 'POST', headers, agent: false }).end(JSON.stringify(body))
  return (await once(sent, 'response'))[0]
}
const isWhole = async (response) => {
  let bytes = 0
  for await (const chunk of response) bytes += chunk.length
  return bytes > BYTES
}

const CALL = { id: 'payments/ledger:get_balance' }
const rpc = (id, params) => ({ jsonrpc: '2.0', id, method: 'tools/call', params })

test('callers that wait before they read get their whole results, at each entrance', async () => {
  const session = plainOf('ledger', support, a)
  await session.begin()
  const inSession = { 'mcp-session-id': session.session }
  const entrances = [
    () => begin('/v1/calls', CALL),
    () => begin('/v1/calls', { ...CALL, stream: true }),
    (at) => begin('/mcp', rpc(at, { name: 'call_tool', arguments: CALL })),
    (at) => begin('/mcp/payments/ledger', rpc(at, { name: 'get_balance' }), inSession),
  ]
  for (const enter of entrances) {
    const length = enter === entrances[0] ? 16 : 2
    const responses = await Promise.all(Array.from({ length }, (_, at) => enter(at + 10)))
    assert.deepEqual(await Promise.all(responses.map(isWhole)), Array(length).fill(true))
  }
})

test('forty results at once pass a watcher with a heap of 128 MiB', async () => {
  const calls = Array.from({ length: 40 }, () => begin('/v1/calls', CALL).then(isWhole))
  assert.deepEqual(await Promise.all(calls), Array(40).fill(true))
})
