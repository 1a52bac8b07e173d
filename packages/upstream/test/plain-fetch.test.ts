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
