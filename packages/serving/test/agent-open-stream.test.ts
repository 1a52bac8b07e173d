/** Agents that answer with plain messages, and leave their stream open. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { STREAM, said, scriptedAgent, sse } from './support/scripted-agent.ts'

/** Each look at the clock finds it `stepMs` later. Returns the result, and how much time has passed. */
const ask = async (t, messages, stepMs) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => (nowMs += stepMs))
  const { call } = await scriptedAgent(t, ({ method }, response) => {
    if (method === 'GetTask') return void response.writeHead(404).end()
    response.writeHead(200, STREAM).write(messages.map((message) => sse({ message })).join(''))
  })
  return { result: await call({ message: 'Hi' }), waitedMs: nowMs }
}

test('a single message is returned without the long wait for silence, and with a caution', async (t) => {
  const { result } = await ask(t, [said('Hello')], 0)
  assert.deepEqual(result.texts, ['Hello'])
  assert.match(JSON.stringify(result), /may therefore be incomplete/)
})

const UNFINISHED = {
  'several messages': [said('Do '), said('not ship.')],
  'a message that names a task': [{ ...said('Do not ship.'), taskId: 'one' }],
}

for (const [name, messages] of Object.entries(UNFINISHED))
  test(`after ${name}, the answer ends only with a long silence`, async (t) => {
    const { result, waitedMs } = await ask(t, messages, 700)
    assert.deepEqual(result.texts, ['Do not ship.'])
    assert.ok(waitedMs >= 10_000)
  })
