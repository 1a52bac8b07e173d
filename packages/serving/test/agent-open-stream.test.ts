/** Agents that answer with plain messages, and leave their stream open. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@rollcall/client'
import { STREAM, said, scriptedAgent, sse } from './support/scripted-agent.ts'

const LONG_MS = 10_000

/** Returns a function that lets the agent answer with messages, and tells the result and how much time has passed. */
const agentOf = async (t) => {
  let nowMs = 0
  let sentMs = 0
  let answer = []
  t.mock.method(performance, 'now', () => nowMs)
  t.mock.method(systemClock, 'schedule', (delayMs, done) => {
    const next = setImmediate(() => {
      nowMs += delayMs
      done()
    })
    return () => clearImmediate(next)
  })
  const { call } = await scriptedAgent(t, ({ method }, response) => {
    if (method === 'GetTask') return void response.writeHead(404).end()
    sentMs = nowMs
    response.writeHead(200, STREAM).write(answer.map((message) => sse({ message })).join(''))
  })
  return async (messages) => {
    answer = messages
    return { result: await call({ message: 'Hi' }), waitedMs: nowMs - sentMs }
  }
}

const ONE = [said('Do not ship.')]
const SEVERAL = [said('Do '), said('not ship.')]

test('an agent that has stayed silent after its only message is not waited for again', async (t) => {
  const ask = await agentOf(t)
  await ask(ONE)
  const { result, waitedMs } = await ask(ONE)
  assert.ok(waitedMs < LONG_MS)
  assert.deepEqual(result.texts, ['Do not ship.'])
  assert.match(JSON.stringify(result), /may therefore be incomplete/)
})

const UNFINISHED = {
  'the first single message': [ONE],
  'several messages': [ONE, SEVERAL],
  'a message that names a task': [ONE, [{ ...said('Do not ship.'), taskId: 'one' }]],
  'a single message of an agent that has sent several': [ONE, SEVERAL, ONE],
}

for (const [name, answers] of Object.entries(UNFINISHED))
  test(`after ${name}, the answer ends only with a long silence`, async (t) => {
    const ask = await agentOf(t)
    for (const messages of answers.slice(0, -1)) await ask(messages)
    const { result, waitedMs } = await ask(answers.at(-1))
    assert.deepEqual(result.texts, ['Do not ship.'])
    assert.ok(waitedMs >= LONG_MS)
  })
