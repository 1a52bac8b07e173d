/** Agents that answer with plain messages, and leave their stream open. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { STREAM, said, scriptedAgent, sse } from './support/scripted-agent.ts'

/** Each look at the clock finds it `stepMs` later. Returns the result, and how much time has passed. */
const ask = async (t, texts, stepMs) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => (nowMs += stepMs))
  const { call } = await scriptedAgent(t, (_, response) => {
    response.writeHead(200, STREAM).write(texts.map((text) => sse({ message: said(text) })).join(''))
  })
  return { result: await call({ message: 'Hi' }), waitedMs: nowMs }
}

test('a single message is returned without the long wait for silence, and with a caution', async (t) => {
  const { result } = await ask(t, ['Hello'], 0)
  assert.deepEqual(result.texts, ['Hello'])
  assert.match(JSON.stringify(result), /may therefore be incomplete/)
})

test('an answer in several messages ends only after a long silence', async (t) => {
  const { result, waitedMs } = await ask(t, ['Do ', 'not ship.'], 1_000)
  assert.deepEqual(result.texts, ['Do not ship.'])
  assert.ok(waitedMs >= 10_000)
})
