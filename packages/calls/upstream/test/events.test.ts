import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventPieces, eventsIn, messagesIn } from '../src/channels/events.ts'

const textsOf = async (parts) => {
  const texts = []
  for await (const part of parts) texts.push(eventPieces(part).join(''))
  return texts
}

test('events keep their ids, comments and digits, wherever the stream is divided', async () => {
  const stream = 'id: 1\r\nretry: 5\r\ndata: \r\n\r\n: hello\r\rid: 2\ndata: {"a":\ndata:12345678901234567890}\n\n'
  for (let at = 1; at < stream.length; at++)
    assert.deepEqual(await textsOf(eventsIn([stream.slice(0, at), stream.slice(at)])), [
      'id: 1\nretry: 5\ndata: \n\n',
      ': hello\n\n',
      'id: 2\ndata: {"a": 12345678901234567890}\n\n',
    ])
})

test('messages in lines become events, also a last one without a line break', async () => {
  assert.deepEqual(await textsOf(messagesIn(['{"a":1}\n\n{"b"', ':2}'])), [
    'event: message\ndata: {"a":1}\n\n',
    'event: message\ndata: {"b":2}\n\n',
  ])
})
