import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { PassThrough } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { cut, pump, Receiver, Sender, socketStream } from '@rollcall/tunnel'
import { WebSocket, WebSocketServer } from 'ws'

/** The receiver starts each answer and leaves it open. */
const connected = async (t: TestContext) => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  const socket = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`)
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(socket, 'open')])
  const [near, far] = [socketStream(accepted), socketStream(socket)]
  const served: ServerHttp2Stream[] = []
  const receiver = new Receiver(far, (stream) => {
    served.push(stream)
    stream.respond({ ':status': 200 })
    stream.write('start')
  })
  const sender = new Sender(near, () => undefined)
  t.after(() => {
    sender.destroy()
    receiver.destroy()
    server.close()
  })
  const open = async () => {
    const stream = sender.send({ ':path': '/' }, false) ?? assert.fail('the session has closed')
    await once(stream, 'response')
    return stream
  }
  return { near, sender, served, open }
}

test('R5: 1,500 canceled calls leave the other calls of the session open', async (t) => {
  const { sender, served, open } = await connected(t)
  const lasting = await open()
  for (const stream of await Promise.all(Array.from({ length: 1_500 }, open))) sender.cancel(stream)
  await Promise.all(served.slice(1).map((stream) => new Promise((resolve) => stream.once('close', resolve))))
  await open()
  assert.equal(lasting.closed, false)
})

test('R5: only a stream that its sender has ended counts as complete', async (t) => {
  const endings = {
    end: (stream?: ServerHttp2Stream) => stream?.end(),
    cut: (stream?: ServerHttp2Stream) => stream && cut(stream),
    session: (stream?: ServerHttp2Stream) => stream?.session?.goaway(8),
    // With bytes left to send, Node.js sends the reset without an end before it.
    cancel: (stream?: ServerHttp2Stream) => stream?.write(Buffer.alloc(1_000_000)) || stream?.close(8),
    transport: undefined,
  }
  const outcomes: string[] = []
  for (const end of Object.values(endings)) {
    const { near, served, open } = await connected(t)
    const stream = await open()
    const outcome = new Promise<string>((resolve) =>
      pump(stream, new PassThrough().resume(), { onEnd: () => resolve('complete'), onBroken: () => resolve('broken') }),
    )
    if (end === undefined) near.destroy()
    else end(served[0])
    outcomes.push(await outcome)
  }
  assert.deepEqual(outcomes, ['complete', 'broken', 'broken', 'broken', 'broken'])
})
