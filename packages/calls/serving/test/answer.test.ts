import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Writable } from 'node:stream'
import { test } from 'node:test'
import { systemClock } from '@rollcall/client'
import { Answer } from '../src/tunnel/answer.ts'

const begin = (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] })
  const sent = []
  const stream = new Writable({ write: (chunk, _, done) => done(void sent.push(String(chunk))) })
  stream.respond = () => sent.push('head')
  return { sent, stream, answer: new Answer(stream, systemClock) }
}

test('a quick answer is written in one piece', (t) => {
  const { sent, answer } = begin(t)
  void answer.write('progress\n')
  answer.end('result\n')
  assert.deepEqual(sent, ['head', 'progress\nresult\n'])
})

test('the progress of a slow call does not wait for its result', (t) => {
  const { sent, answer } = begin(t)
  void answer.write('progress\n')
  t.mock.timers.tick(10)
  assert.deepEqual(sent, ['head', 'progress\n'])
})

test('a long line is not buffered', (t) => {
  const { sent, answer } = begin(t)
  void answer.write('x'.repeat(20_000))
  assert.equal(sent[1].length, 20_000)
})

test('a caller who leaves before the answer has begun cancels the call', async (t) => {
  const { sent, stream, answer } = begin(t)
  await once(stream.destroy(), 'close')
  answer.end('result\n')
  assert.deepEqual([answer.signal.aborted, sent], [true, []])
})
