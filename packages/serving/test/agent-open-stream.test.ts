/** Agents that answer with a plain message, and leave their stream open. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { STREAM, said, scriptedAgent, sse } from './support/scripted-agent.ts'

/** Its time stands still, except for the silence that `pass` adds to each look at the clock. */
const agentWith = async (t, answer) => {
  let [nowMs, stepMs] = [0, 0]
  t.mock.method(performance, 'now', () => (nowMs += stepMs))
  const { call } = await scriptedAgent(t, ({ params }, response) => {
    answer(
      params.message.parts[0].text,
      (text) => response.write(sse({ message: said(text) })),
      response.writeHead(200, STREAM),
    )
  })
  /** Returns the texts, and how much time has passed. */
  return async (message, pass) => {
    const startMs = nowMs
    stepMs = pass
    const { texts } = await call({ message })
    return { texts, waitedMs: nowMs - startMs }
  }
}

test('only the first such answer waits for more', async (t) => {
  const ask = await agentWith(t, (_, say) => say('Hello'))
  assert.deepEqual((await ask('Hi', 10_000)).texts, ['Hello'])
  const { texts, waitedMs } = await ask('Hi', 100)
  assert.deepEqual([texts, waitedMs < 5_000], [['Hello'], true])
})

test('an agent that has once sent a second message is always waited for', async (t) => {
  const ask = await agentWith(t, (text, say, response) => {
    say('One moment.')
    if (text === 'twice') response.end(sse({ message: said('Done.') }))
  })
  assert.deepEqual((await ask('twice', 0)).texts, ['One moment.', 'Done.'])
  await ask('once', 10_000)
  const { waitedMs } = await ask('once', 1_500)
  assert.ok(waitedMs >= 10_000)
})
