import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cases } from '@rollcall/testkit'
import fc from 'fast-check'
import { type ServerSentEvent, SseParser } from '../src/sse.ts'

const parse = (pieces: readonly string[]): readonly ServerSentEvent[] => {
  const parser = new SseParser()
  return pieces.flatMap((piece) => parser.push(piece))
}

test('events have id, type and data, and comments and unknown fields are ignored', () => {
  const text = ': hello\nretry: 5\n\nid: 7\nevent: active\ndata: {"a":\ndata: 1}\n\ndata:x\n\nid\ndata\n\n'
  assert.deepEqual(parse([text]), [
    { id: '7', event: 'active', data: '{"a":\n1}' },
    { id: '7', event: 'message', data: 'x' },
    { id: '', event: 'message', data: '' },
  ])
})

test('an event is returned only after its blank line', () => {
  assert.deepEqual(parse(['data: half\n']), [])
})

test('the events are independent of chunk sizes and line endings', () => {
  const line = fc.constantFrom('data: a', 'data: bb: c', 'id: 4', 'event: e', ': comment', '')
  fc.assert(
    fc.property(fc.array(line), fc.constantFrom('\n', '\r', '\r\n'), fc.array(fc.nat(40)), (lines, end, cuts) => {
      // A final carriage return stays pending, so append a comment that completes the last line.
      const text = `${lines.map((one) => one + end).join('')}${end === '\r' ? ':\n' : ''}`
      const at = [0, ...cuts.map((cut) => Math.min(cut, text.length)).sort((a, b) => a - b), text.length]
      const pieces = at.slice(1).map((stop, i) => text.slice(at[i], stop))
      assert.deepEqual(parse(pieces), parse([lines.map((one) => `${one}\n`).join('')]))
    }),
    cases(100),
  )
})

test('a line that is too long is rejected', () => {
  assert.throws(() => parse(['data: ', 'x'.repeat(2 ** 20)]), /too long/)
})
