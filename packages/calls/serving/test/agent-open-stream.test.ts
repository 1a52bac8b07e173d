/** Agents that answer with plain messages, and leave their stream open. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@rollcall/client'
import { STREAM, said, scriptedAgent, sse } from './support/scripted-agent.ts'

/** Lets pauses pass at once. Returns the result, and each progress with its delay. */
const ask = async (t, first, onPause = () => undefined) => {
  let nowMs = 0
  let stream = null
  let sentMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  t.mock.method(systemClock, 'schedule', (delayMs, done) => {
    const next = setImmediate(() => {
      nowMs += delayMs
      if (stream !== null) onPause(nowMs - sentMs, stream)
      // The end of the stream travels in real time.
      if (!stream?.writableEnded) done()
    })
    return () => clearImmediate(next)
  })
  const { call } = await scriptedAgent(t, (_, response) => {
    stream = response
    sentMs = nowMs
    response.writeHead(200, STREAM).write(sse({ message: said(first) }))
  })
  const progress = []
  const result = await call({ message: 'Hi' }, (text) => progress.push({ text, afterMs: nowMs - sentMs }))
  return { result, progress }
}

test('a plain message reaches the caller as progress long before the wait for more ends', async (t) => {
  const { result, progress } = await ask(t, 'Do not ship.')
  assert.deepEqual(result.texts, ['Do not ship.'])
  assert.match(JSON.stringify(result), /may therefore be incomplete/)
  assert.deepEqual(
    progress.map(({ text, afterMs }) => [text, afterMs < 5_000]),
    [['Do not ship.', true]],
  )
})

test('an answer that follows "On it" after some seconds is not lost', async (t) => {
  const answerLate = (afterMs, stream) => afterMs >= 6_000 && stream.end(sse({ message: said('Do not ship.') }))
  const { result } = await ask(t, 'On it.', answerLate)
  assert.match(result.texts.join(), /On it\..*Do not ship\./s)
})
