import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { plainFetch } from '../src/http/plain-fetch.ts'
import { DIRECT } from '../src/http/route.ts'

test('a damaged compressed answer fails only its reader, also if it is read late', async (t) => {
  const whole = gzipSync('the text')
  const bodies = { '/whole': whole, '/cut': whole.subarray(0, 14), '/empty': '' }
  const server = createServer(({ url }, response) => response.setHeader('content-encoding', 'gzip').end(bodies[url]))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const get = (path) => plainFetch(new URL(`http://127.0.0.1:${server.address().port}${path}`), {}, DIRECT)

  const damaged = [await get('/cut'), await get('/empty')]
  for (const _ of damaged) assert.equal(await text((await get('/whole')).text()), 'the text')
  for (const response of damaged) await assert.rejects(text(response.text()), /unexpected end of file/)
})

test('an answer has the same text whether it arrives with its head or later, and its connection is used again', async (t) => {
  const bytes = Buffer.from('\uFEFFSøren')
  const ports = new Set()
  let sendRest = () => undefined
  const server = createServer(({ url, socket }, response) => {
    ports.add(socket.remotePort)
    if (url === '/chunks') return response.write(bytes.subarray(0, 5), () => response.end(bytes.subarray(5)))
    if (url !== '/late') return response.end(url === '/empty' ? '' : bytes)
    response.write(bytes.subarray(0, 5))
    sendRest = () => response.end(bytes.subarray(5))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const read = async (path) => {
    const response = await plainFetch(new URL(`http://127.0.0.1:${server.address().port}${path}`), {}, DIRECT)
    if (path === '/late') sendRest()
    // A further answer gives both chunks the time to arrive before they are read.
    if (path === '/chunks') await fetch(`http://127.0.0.1:${server.address().port}/other`).then((other) => other.text())
    const body = await text(response.text())
    await new Promise(setImmediate)
    return body
  }

  const bodies = [await read('/whole'), await read('/empty'), await read('/late'), await read('/whole')]
  assert.deepEqual(bodies, ['Søren', '', 'Søren', 'Søren'])
  assert.equal(ports.size, 1)
  assert.equal(await read('/chunks'), 'Søren')
})

test('a slow reader gets all that had arrived before the connection broke', async (t) => {
  let answer = null
  const server = createServer((_, response) => {
    answer = response
    response.write('first ')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const response = await plainFetch(new URL(`http://127.0.0.1:${server.address().port}`), {}, DIRECT)
  const pieces = response.text()
  assert.equal((await pieces.next()).value, 'first ')
  // The server's socket closes once the client has seen the end, and has closed its own side.
  answer.write('reason', () => answer.socket.end())
  await once(answer.socket, 'close')
  assert.equal((await pieces.next()).value, 'reason')
  await assert.rejects(pieces.next(), /aborted/)
})
