import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { test } from 'node:test'
import { MESSAGE_BYTES_MAX, PlainReceiver, PlainSender, pump } from '@rollcall/tunnel'
import { WebSocket, WebSocketServer } from 'ws'
import { FLAG, headOf } from '../src/plain/frames.ts'

const KIB = 1024

const echo = async (stream) => stream.end(await bodyOf(stream))
/** The consumers of Node.js would destroy the stream at the end of the request. */
const bodyOf = (stream) => buffer(stream.pipe(new PassThrough()))
const closed = (stream) => stream.closed || new Promise((resolve) => stream.once('close', resolve))

const connected = async (t, serve = echo) => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, maxPayload: MESSAGE_BYTES_MAX })
  await once(server, 'listening')
  const far = new WebSocket(`ws://127.0.0.1:${server.address().port}`, { maxPayload: MESSAGE_BYTES_MAX })
  const [[near]] = await Promise.all([once(server, 'connection'), once(far, 'open')])
  const [served, closing] = [[], new AbortController()]
  const receiver = new PlainReceiver(far, (stream, headers) => {
    served.push(stream)
    if (headers[':path'] === '/echo') void echo(stream)
    else void serve(stream, headers[':path'])
  })
  const sender = new PlainSender(near, () => closing.abort())
  t.after(() => {
    sender.destroy()
    receiver.destroy()
    server.close()
  })
  const ask = (body, path = '/') => sender.send({ ':path': path }, true).end(body)
  /** Resolves when each side has got all that the other had sent. */
  const roundTrip = () => text(ask('ping', '/echo'))
  return { near, far, sender, receiver, served, ask, roundTrip, closing: closing.signal }
}

test('R9b: bodies of every size arrive whole in both directions, also when they share the session', async (t) => {
  const { ask } = await connected(t)
  const sizes = [0, 1, 127 * KIB - 9, 127 * KIB - 8, 128 * KIB, 256 * KIB, 256 * KIB + 1, 3_000_000, 5_000_000, 7]
  const bodies = sizes.map((size) => randomBytes(size))
  const answers = await Promise.all(bodies.map((body) => buffer(ask(body, `/${'p'.repeat(1023)}`))))
  assert.deepEqual(
    answers.map((answer, at) => answer.equals(bodies[at])),
    sizes.map(() => true),
  )
})

test('R9b: writes that wait for the window keep their order, and the end comes last', async (t) => {
  const pieces = ['a', 'b'.repeat(600 * KIB), 'ü', 'c'.repeat(300 * KIB), 'd']
  const { ask } = await connected(t, (stream) => {
    for (const piece of pieces) stream.resume().write(piece)
    stream.end('z')
  })
  assert.ok((await text(ask(''))) === `${pieces.join('')}z`)
})

test('R9b: an answer that waits for the window can be ended with an empty text', async (t) => {
  const { ask, served } = await connected(t, (stream) => {
    stream.resume().write(Buffer.alloc(600 * KIB))
    stream.end('')
  })
  assert.equal((await buffer(ask(''))).length, 600 * KIB)
  assert.equal(served[0].writableFinished, true)
})

test('R9b: small calls that begin together share one message in each direction', async (t) => {
  const { near, far, ask } = await connected(t)
  let messages = 0
  for (const socket of [near, far]) socket.on('message', () => messages++)
  assert.deepEqual(await Promise.all(['a', 'b', 'c'].map((body) => text(ask(body)))), ['a', 'b', 'c'])
  assert.equal(messages, 2)
})

test('R9b: an answer that nobody reads stops at its window, and holds up no other call', async (t) => {
  const { ask, roundTrip } = await connected(t, (stream) => stream.resume().end(Buffer.alloc(4_000_000)))
  const unread = Array.from({ length: 10 }, () => ask(''))
  while (unread.some((stream) => stream.readableLength < 256 * KIB)) await roundTrip()
  await roundTrip()
  assert.deepEqual(new Set(unread.map((stream) => stream.readableLength)), new Set([256 * KIB]))
  assert.equal((await buffer(unread[3])).length, 4_000_000)
})

test('R9b: no more than the window of the session waits for a slow line', async (t) => {
  const { near, ask } = await connected(t)
  const sent = t.mock.method(near, 'send', () => undefined)
  for (let count = 0; count < 100; count++) ask(Buffer.alloc(200 * KIB))
  await new Promise(setImmediate)
  const bytes = sent.mock.calls.reduce((sum, call) => sum + call.arguments[0].length, 0)
  assert.ok(bytes >= 1024 * KIB && bytes < 1030 * KIB, `${bytes} bytes`)
})

test('R5: only a plain answer that its sender has ended counts as complete', async (t) => {
  const endings = [
    ({ served }) => served[0].end(),
    ({ served }) => served[0].destroy(new Error('cut')),
    ({ receiver }) => receiver.destroy(),
    ({ far }) => far.close(1000),
  ]
  const outcomes = []
  for (const end of endings) {
    const session = await connected(t, (stream) => stream.resume().write('start'))
    const stream = session.ask('')
    await once(stream, 'response')
    const outcome = new Promise((resolve) =>
      pump(stream, new PassThrough().resume(), { onEnd: () => resolve('complete'), onBroken: () => resolve('broken') }),
    )
    end(session)
    outcomes.push(await outcome)
  }
  assert.deepEqual(outcomes, ['complete', 'broken', 'broken', 'broken'])
})

test('R5: canceled plain calls end at the watcher, and give their share of the window back', async (t) => {
  const { sender, served, ask, roundTrip } = await connected(t, (stream) =>
    stream.resume().write(Buffer.alloc(200 * KIB)),
  )
  const streams = Array.from({ length: 50 }, () => ask(''))
  await once(streams[0], 'response')
  for (const stream of streams) sender.cancel(stream)
  await Promise.all(served.map(closed))
  assert.equal(await roundTrip(), 'ping')
})

test('R9b: a watcher that closes still answers a call that was under way, and its answer can be read afterwards', async (t) => {
  const { near, sender, receiver, ask, closing } = await connected(t, (stream) => stream.resume().end('late'))
  const ended = once(near, 'close')
  // As for a call from another node, whose body is yet to arrive.
  const waiting = sender.send({ ':path': '/' }, true)
  const crossing = ask('')
  receiver.close()
  await once(closing, 'abort')
  assert.equal(sender.send({ ':path': '/' }, true), undefined)
  waiting.end()
  assert.equal((await ended)[0], 1000)
  assert.deepEqual([await text(crossing), await text(waiting)], ['late', 'late'])
})

test('R9b: a watcher that breaks the protocol loses its tunnel', async (t) => {
  const frame = (flags, length, bytes = length) => Buffer.concat([headOf(1, flags, length), Buffer.alloc(bytes)])
  const faults = {
    'half a head': [Buffer.alloc(3)],
    'half a frame': [frame(0, 10, 5)],
    'more than the window': [1, 2, 3].map(() => frame(0, 100 * KIB)),
    'data after the end': [frame(FLAG.end, 1), frame(0, 1)],
  }
  for (const [fault, messages] of Object.entries(faults)) {
    const { far, sender, closing } = await connected(t)
    const stream = sender.send({ ':path': '/' }, true)
    for (const message of messages) far.send(message)
    await once(far, 'close')
    assert.ok(stream.destroyed && closing.aborted, fault)
  }
})
