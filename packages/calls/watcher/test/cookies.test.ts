import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { check } from '../src/probes/check.ts'
import { ANSWERS, probe } from '../src/probes/requests.ts'
import { UrlProbe } from '../src/probes/url-probe.ts'

const listen = async (t, answer) => {
  const server = createServer(answer)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${server.address().port}`
}

const behindCookie = (answer) => (request, response) =>
  request.headers.cookie === 'seen=1'
    ? answer(request, response)
    : response.writeHead(307, { location: request.url, 'set-cookie': 'seen=1; Path=/; HttpOnly' }).end()

/** Returns the header that follows a redirect with these cookies. */
const sentBack = async (t, cookies, { headers = {}, to = (url) => `${url}/app/next` } = {}) => {
  const url = await listen(t, (request, response) =>
    request.url === '/app/start'
      ? response.writeHead(302, { location: to(url), 'set-cookie': cookies }).end()
      : response.end(request.headers.cookie),
  )
  let sent = 'no answer'
  await probe(`${url}/app/start`, { headers }, async (request) => {
    sent = await (await request.fetch(request.url, {})).text()
    return ANSWERS
  })
  return sent
}

test('an application that redirects until it gets its cookie back is up, and each check starts without it', async (t) => {
  const seen = []
  const answer = behindCookie((_, response) => response.end())
  const url = await listen(t, (request, response) => seen.push(request.headers.cookie) && answer(request, response))
  assert.deepEqual([await check({ kind: 'http', url }), await check({ kind: 'http', url })], [ANSWERS, ANSWERS])
  assert.deepEqual(seen, [undefined, 'seen=1', undefined, 'seen=1'])
})

test('a card and the tools of an MCP server are read behind such a redirect', async (t) => {
  const results = {
    initialize: { protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'a', version: '1' } },
    'tools/list': { tools: [{ name: 'tool', inputSchema: { type: 'object' } }] },
  }
  const answer = async (request, response) => {
    const { id, method } = JSON.parse((await text(request)) || '{}')
    const card = request.url.includes('.well-known') ? { name: 'a', skills: [{ id: 'skill' }] } : undefined
    const body = card ?? (results[method] && { jsonrpc: '2.0', id, result: results[method] })
    response.writeHead(body ? 200 : id === undefined ? 202 : 400, { 'content-type': 'application/json' })
    response.end(JSON.stringify(body))
  }
  const url = await listen(t, behindCookie(answer))
  for (const [kind, name] of Object.entries({ a2a: 'skill', mcp: 'tool' })) {
    const reader = new UrlProbe(url, { kind })
    t.after(() => reader.close())
    const { cause, tools } = await reader.read()
    assert.deepEqual([cause, tools?.[0].name, (await reader.check()).cause], ['ok', name, 'ok'])
  }
})

test('an endless loop is down, also if it sets cookies', async (t) => {
  let count = 0
  const url = await listen(t, (_, response) =>
    response.writeHead(302, { location: '/', 'set-cookie': `c${count++}=1` }).end(),
  )
  assert.match((await check({ kind: 'http', url })).cause, /redirects more than 5 times/)
})

test('a cookie goes only where a browser would send it', async (t) => {
  const cookies = [
    'plain=1; Expires=Fri, 01 Jan 2100 00:00:00 GMT',
    'wide=1; Domain=example.com',
    'path=1; Path=/other',
    'secure=1; Secure',
    'foreign=1; Domain=example.org',
    'suffix=1; Domain=com',
    'gone=1',
    'gone=; Max-Age=0',
    '',
  ]
  // The request goes to loopback, and the application knows itself by this name.
  assert.equal(await sentBack(t, cookies, { headers: { Host: 'shop.example.com' } }), 'plain=1; wide=1')
  assert.equal(await sentBack(t, ['a=1'], { to: (url) => `${url.replace('127.0.0.1', 'localhost')}/app/next` }), '')
})

test("cookies are added to the owner's, and replace those of the same name", async (t) => {
  assert.equal(await sentBack(t, ['visit=new'], { headers: { Cookie: 'login=1; visit=old' } }), 'login=1; visit=new')
})

test('the size and the number of cookies are limited', async (t) => {
  assert.equal(await sentBack(t, [`large=${'x'.repeat(5_000)}`, 'small=1']), 'small=1')
  const many = Array.from({ length: 500 }, (_, at) => `c${at}=1`)
  assert.equal((await sentBack(t, many)).split('; ').length, 100)
})
