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

test('404 everywhere passes for an API without a root, and not for a server that has answered before', async (t) => {
  let status = 404
  const server = createServer((_, response) => response.writeHead(status).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const probe = new UrlProbe(`http://127.0.0.1:${server.address().port}`, { guessesPath: true })
  const passes = []
  for (status of [404, 404, 200, 404])
    passes.push([await probe.read(), await probe.check()].map(({ outcome }) => outcome === 'answers').join())
  assert.deepEqual(passes, ['true,true', 'true,true', 'true,true', 'false,false'])
})
