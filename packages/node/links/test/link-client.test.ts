import assert from 'node:assert/strict'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { test } from 'node:test'
import { systemClock } from '../../gateway/test/support/harness.ts'
import { LinkClient } from '../src/link-client.ts'

test('X7: a request whose answer breaks off is not sent again', async (t) => {
  const paths: (string | undefined)[] = []
  let broken: Socket | undefined
  const server = createServer(({ url, socket }, response) => {
    paths.push(url)
    if (url !== '/broken' || broken !== undefined) return void response.end('{}')
    broken = socket
    response.write('{')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const client = new LinkClient({ url, token: '' }, systemClock)
  // Resets the connection once the client has the head of the answer.
  const onHead = (): void => void (broken?.destroyed === false && broken.resetAndDestroy())
  subscribe('undici:request:headers', onHead)
  t.after(() => {
    unsubscribe('undici:request:headers', onHead)
    client.stop()
    server.close()
  })
  const sent = ['/first', '/broken', '/third', '/last']
  const outcomes: boolean[] = []
  for (const path of sent) outcomes.push((await client.send({ path, bytesMax: 100, timeoutMs: 60_000 })).ok)
  assert.deepEqual([outcomes, paths], [[true, false, true, true], sent])
})
