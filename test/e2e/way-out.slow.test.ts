/** A node in a network namespace whose only way out is a real tinyproxy. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:https'
import { test } from 'node:test'
import { atBuiltDesk, Running } from '../../packages/command/cli/test/command.ts'
import { startWebhook } from '../../packages/node/alerts/test/nodes/receivers.ts'
import { canIsolate, isolated } from '../clients/support/isolated.ts'
import { listenAsProvider, providerMissing } from '../clients/support/openid-provider.ts'
import { freePort } from './support/free-port.ts'
import { Cluster, ROLLCALL } from './support/node-process.ts'
import { selfSigned } from './support/self-signed.ts'
import { startTinyproxy, withoutTinyproxy } from './support/tinyproxy.ts'

/** Runs beside the node, and prints its answers. */
const INSIDE = `
const [url, token, outside, ...node] = process.argv.slice(1)
require('node:child_process').spawn(process.execPath, node, { stdio: ['ignore', 2, 2] })
const ask = async (path, isDone, method) => {
  const { until } = await import(${JSON.stringify(new URL('support/wait.ts', import.meta.url))})
  const init = { method, headers: { authorization: 'Bearer ' + token } }
  const answered = async () => (await fetch(url + path, init)).json().then((body) => isDone(body) && body)
  return (await until(60_000, path, answered)).value
}
const run = async () => ({
  isOutsideReached: await fetch(outside).then(() => true, () => false),
  login: await ask('/v1/login', (body) => body.caller),
  search: await ask('/v1/search?name=far&status=any&federated=true', (body) => body.results?.length > 0),
  alerts: await ask('/v1/alerts/test', (body) => body.deliveries, 'POST'),
})
run().then((answers) => console.log(JSON.stringify(answers)))`

const skip = withoutTinyproxy || providerMissing || (!canIsolate() && 'network namespaces are not available')

test('behind a proxy, a node delivers alerts, loads the keys of an issuer and searches a link', { skip }, (t) =>
  atBuiltDesk(async (desk) => {
    const certificate = selfSigned(desk.home)
    const secure = createServer(certificate, (_, response) => response.writeHead(404).end('no_service'))
    const [proxy, link, webhook, provider] = await Promise.all([
      startTinyproxy(desk.path('tinyproxy.conf')),
      Cluster.start(1),
      startWebhook(),
      listenAsProvider(),
      once(secure.listen(0, '127.0.0.1'), 'listening'),
    ])
    t.after(() => Promise.all([proxy.stop(), link.stop(), webhook.stop(), provider.close(), secure.close()]))
    await provider.open(['http://127.0.0.1/unused'])
    const registered = await desk.call([
      'register',
      '--name',
      'far',
      '--url',
      'http://far.example',
      '--registry',
      link.node(0).url,
    ])
    assert.equal(registered.code, 0, registered.stderr)

    const receivers = [
      { name: 'plain', url: `${webhook.url}/hook`, secret: webhook.secret },
      { name: 'secure', url: `https://127.0.0.1:${secure.address().port}/services/T0/B0/made-up` },
      { name: 'absent', url: `https://127.0.0.1:${await freePort()}/` },
    ]
    const through = `http://ada:made-up-word@${proxy.address}`
    const env = {
      ...desk.environment,
      HTTP_PROXY: through,
      HTTPS_PROXY: through,
      NO_PROXY: '<-loopback>',
      NODE_EXTRA_CA_CERTS: certificate.certFile,
      ROLLCALL_ALERTS_RECEIVERS: JSON.stringify(receivers),
      ROLLCALL_LINKS_REGISTRIES: JSON.stringify([{ name: 'other', url: link.node(0).url }]),
      ROLLCALL_ACCESS_ISSUERS: JSON.stringify([{ issuer: provider.issuer, audiences: ['rollcall'] }]),
      ROLLCALL_ACCESS_GRANTS: JSON.stringify([{ claims: { groups: 'staff' }, scopes: ['admin'] }]),
    }
    const http = `127.0.0.1:${await freePort()}`
    const node = [ROLLCALL, 'node', 'start', '--data', desk.path('data'), '--http', http]
    const args = [`http://${http}`, await provider.tokenFor('rollcall', 600), webhook.url, ...node]
    const way = { file: desk.path('way.sock'), port: Number(proxy.address.split(':')[1]), env }
    const inside = new Running(await isolated([process.execPath, '--eval', INSIDE, ...args], way))
    t.after(() => inside.kill('SIGKILL'))
    await inside.printed(/isOutsideReached.*\n/, 180_000)
    inside.kill('SIGKILL')
    await inside.ended

    const { isOutsideReached, login, search, alerts } = JSON.parse(inside.stdout)
    assert.deepEqual([isOutsideReached, login.caller.scopes, search.results[0].name], [false, ['admin'], 'far'])
    const [plain, refused, absent] = receivers.map(({ name }) => alerts.deliveries.find((one) => one.receiver === name))
    assert.deepEqual([plain.state, webhook.seen.messages], ['delivered', 1])
    assert.equal(refused.error, 'the receiver answered 404: no_service')
    assert.match(absent.error, /^the request failed: PROXY_5\d\d \(through the proxy http:\S+ of HTTPS_PROXY\)$/)
    assert.doesNotMatch(inside.stdout + inside.stderr, /made-up-word/)
  }),
)
