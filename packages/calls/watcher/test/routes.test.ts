import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { systemClock } from '@rollcall/client'
import { ManualClock } from '@rollcall/testkit'
import { PrivateHosts } from '../../upstream/src/http/private-hosts.ts'
import { sendRequest } from '../../upstream/src/http/request.ts'
import { routeTo } from '../../upstream/src/http/route.ts'
import { serviceOf } from '../src/sources/kubernetes/objects.ts'

const resolverOf = (known) => async (name) => known[name].map((address) => ({ address }))

test('private addresses, internal names and names that resolve to a private address need no proxy', async () => {
  const known = {
    'db.corp.test': ['10.1.2.3'],
    'both.test': ['2600::1', '10.0.0.1'],
    'a.svc.hosted.test': ['11.0.0.1'],
  }
  const hosts = new PrivateHosts(resolverOf(known), systemClock)
  const addresses = [
    '127.0.0.1',
    '10.0.0.1',
    '172.17.0.2',
    '192.168.1.1',
    '100.64.0.1',
    '[::1]',
    '[fd00::1]',
    '[fe80::1]',
  ]
  const names = ['web', 'web.', 'web.shop.svc', 'web.shop.svc.cluster.local.', 'host.docker.internal']
  for (const host of [...addresses, ...names, 'db.corp.test', 'both.test']) assert.ok(await hosts.has(host), host)
  for (const host of ['11.0.0.1', '[2600::1]', 'a.svc.hosted.test', 'unknown.test'])
    assert.ok(!(await hosts.has(host)), host)
})

test('a name is private as soon as it resolves so, and stays so while it does not resolve', async () => {
  const known = {}
  const hosts = new PrivateHosts(resolverOf(known), systemClock)
  const answers = []
  for (const addresses of [undefined, ['10.0.0.1'], undefined, ['11.0.0.1']]) {
    known['web.test'] = addresses
    answers.push(await hosts.has('web.test'))
  }
  assert.deepEqual(answers, [false, true, true, false])
})

test('a silent resolver delays only the first request, and its late answer counts', async () => {
  const [clock, lookups] = [new ManualClock(), []]
  const hosts = new PrivateHosts(() => new Promise((resolve) => lookups.push(resolve)), clock)
  const first = hosts.has('slow.test')
  clock.advance(6_000)
  assert.deepEqual([await first, await hosts.has('slow.test')], [false, false])
  lookups[0]([{ address: '10.0.0.1' }])
  await new Promise(setImmediate)
  assert.deepEqual([await hosts.has('slow.test'), lookups.length], [true, 1])
})

test('a variable that names no HTTP proxy leaves the direct way, and says so without its password', async () => {
  const variables = { HTTPS_PROXY: 'socks5://ada:made-up-word@proxy.test:1080' }
  const { proxy, via } = await routeTo(new URL('https://11.0.0.1'), variables)
  assert.equal(proxy, undefined)
  assert.match(via, /without a proxy: HTTPS_PROXY is not an http/)
  assert.doesNotMatch(via, /made-up/)
  assert.deepEqual(await routeTo(new URL('https://10.0.0.1'), variables), { via: '' })
})

test('a cluster IP is internal whatever its range, and the URL of an annotation is not', () => {
  const hostOf = (annotations) =>
    serviceOf({ metadata: { name: 'web', annotations }, spec: { clusterIP: '11.0.0.1', ports: [{ port: 80 }] } }, {})
      .target.internalHost
  assert.equal(hostOf({ 'rollcall.enable': 'true' }), '11.0.0.1')
  assert.equal(hostOf({ 'rollcall.url': 'http://11.0.0.2' }), undefined)
})

test('an abort ends a request for which the proxy has not opened the tunnel', async (t) => {
  const stop = new AbortController()
  const silent = createServer((socket) => socket.once('data', () => stop.abort(new Error('stopped'))))
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  t.after(() => silent.close())
  const proxy = { origin: `http://127.0.0.1:${silent.address().port}`, variable: 'HTTPS_PROXY', headers: () => ({}) }
  const outgoing = { route: { proxy, via: '' }, headers: {}, signal: stop.signal }
  await assert.rejects(sendRequest(new URL('https://hosted.test'), outgoing), /stopped/)
})
