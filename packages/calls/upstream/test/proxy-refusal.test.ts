import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { chooseProxy } from '@rollcall/protocol'
import { sendRequest } from '../src/http/request.ts'

const SIGNS_OF_SERVER = [{ via: '1.1 proxy' }, { 'content-type': 'application/json' }, { 'www-authenticate': 'Bearer' }]
const NO_SIGNS = [{}, { 'content-type': 'text/html' }, { 'www-authenticate': 'Basic realm="proxy"' }]

for (const status of [401, 403])
  for (const opensTunnels of [true, false])
    test(`a ${status} counts as the server's only with a sign of that, behind a proxy that ${opensTunnels ? 'opens' : 'refuses'} tunnels`, async (t) => {
      let headers = {}
      const proxy = createServer((_, response) => response.writeHead(status, headers).end())
      proxy.on('connect', (_, socket) =>
        socket.on('error', () => undefined).end(`HTTP/1.1 ${opensTunnels ? 200 : 403} -\r\n\r\n`),
      )
      await once(proxy.listen(0, '127.0.0.1'), 'listening')
      t.after(() => proxy.close().closeAllConnections())
      const url = new URL('http://blocked.test/')
      const route = {
        proxy: chooseProxy(url.href, { HTTP_PROXY: `http://127.0.0.1:${proxy.address().port}` }),
        via: '',
      }
      for (headers of [...SIGNS_OF_SERVER, ...NO_SIGNS]) {
        const answer = sendRequest(url, { route, headers: {} })
        if (opensTunnels || SIGNS_OF_SERVER.includes(headers)) assert.equal((await answer).resume().statusCode, status)
        else await assert.rejects(answer, /the proxy refused the request/)
      }
    })
