import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { UrlProbe } from '../src/probes/url-probe.ts'

for (const status of [404, 405, 501])
  test(`an API that wants a login and answers a POST with ${status} is checked with GET, and is not down`, async (t) => {
    const methods = []
    const server = createServer(({ method }, response) => {
      methods.push(method)
      response.writeHead(method === 'GET' ? 401 : status).end()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    const probe = new UrlProbe(`http://127.0.0.1:${server.address().port}`)
    assert.equal((await probe.read()).outcome, 'needs_login')
    methods.length = 0
    assert.deepEqual([(await probe.check()).outcome, methods], ['needs_login', ['GET']])
  })
