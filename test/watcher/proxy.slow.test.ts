/** A watcher behind a real tinyproxy. Only the proxy behind that one knows the names below .test. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { after, describe, test } from 'node:test'
import { createServer } from 'node:tls'
import { RollcallClient } from '@rollcall/client'
import { Desk } from '../../packages/command/cli/test/command.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { startMappingProxy } from '../e2e/support/mapping-proxy.ts'
import { selfSigned } from '../e2e/support/self-signed.ts'
import { startTinyproxy, withoutTinyproxy } from '../e2e/support/tinyproxy.ts'
import { until } from '../e2e/support/wait.ts'
import { hasFailed, isActive } from './support/registry.ts'
import { sdkServer, tool, withoutSdk } from './support/sdk-server.ts'

describe('a watcher behind a proxy', { concurrency: true, skip: withoutTinyproxy || withoutSdk }, async () => {
  const cluster = new LocalCluster()
  const desk = new Desk(mkdtempSync(join(tmpdir(), 'rollcall-proxy-')), [])
  const node = await cluster.start('a', ['limits.reads_per_address_per_minute=1000000'])
  const token = await (await cluster.team('payments'))()
  const client = new RollcallClient({ registries: [node.url] })
  const [servers, announcing] = [await new ManyServers().start(), await sdkServer()]
  const seen = []
  const web = await serve({
    '/exact': ({ headers }, response) => seen.push(headers) && response.end(),
    '/guarded': (_, response) => response.writeHead(401).end(),
  })
  const portOf = ({ url }) => Number(new URL(url).port)
  const certificate = selfSigned(desk.home, '*.hosted.test')
  const tls = createServer(certificate, (socket) => {
    const port = portOf(socket.servername === 'stream.hosted.test' ? announcing : servers)
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined)
  })
  await once(tls.listen(0, '127.0.0.1'), 'listening')
  const secure = ['many.hosted.test', 'stream.hosted.test', 'impostor.test']
  const mapping = await startMappingProxy({
    ...Object.fromEntries(secure.map((name) => [`${name}:443`, tls.address().port])),
    'plain.test:80': portOf(servers),
    'web.test:80': portOf(web),
  })
  writeFileSync(desk.path('filter'), 'denied.test\n')
  const proxy = await startTinyproxy(
    desk.path('tinyproxy.conf'),
    `Upstream http ${mapping.address}\nFilter "${desk.path('filter')}"`,
  )
  after(async () => {
    await Promise.all([desk.clear(), proxy.stop()])
    for (const end of [() => servers.stop(), () => tls.close(), announcing.close, web.close, mapping.stop]) end()
    await cluster.clear()
  })

  const watch = (name, password, services) => {
    const defaults = { interval: '500ms', start_period: '1s' }
    writeFileSync(desk.path(`${name}.yaml`), JSON.stringify({ defaults, services }))
    return desk.start(['run', '--file', desk.path(`${name}.yaml`), '--key', desk.path(`${name}.json`)], {
      ROLLCALL_REGISTRY_URL: node.url,
      ROLLCALL_TOKEN: token,
      HTTP_PROXY: `http://ada:${password}@${proxy.address}`,
      HTTPS_PROXY: `http://ada:${password}@${proxy.address}`,
      NO_PROXY: 'excepted.test',
      NODE_EXTRA_CA_CERTS: certificate.certFile,
    })
  }
  const watcher = watch('right', 'made-up-word', {
    secure: { url: 'https://many.hosted.test/mcp/secure', callable: true, headers: { Authorization: 'Bearer own' } },
    plain: { url: 'http://plain.test/mcp/plain', callable: true },
    card: { url: 'https://many.hosted.test/a2a/card', protocol: 'a2a' },
    port: { url: 'https://many.hosted.test/web', protocol: 'http', check: 'tcp' },
    stream: { url: 'https://stream.hosted.test/mcp' },
    exact: { url: 'http://web.test/exact', protocol: 'http', headers: { Host: 'shop.example' } },
    guarded: { url: 'http://web.test/guarded', protocol: 'http' },
    near: { url: `${servers.url}/mcp/near` },
    excepted: { url: 'https://excepted.test' },
    impostor: { url: 'https://impostor.test' },
    unknown: { url: 'https://unknown.test' },
    'unknown-plain': { url: 'http://unknown.test' },
    'unknown-port': { url: 'https://unknown.test', protocol: 'http', check: 'tcp' },
    denied: { url: 'http://denied.test' },
  })
  const refused = watch('wrong', 'made-up-wrong', {
    refused: { url: 'https://many.hosted.test/web' },
    'refused-plain': { url: 'http://plain.test/web' },
  })
  const shown = async (name, is) => {
    const { value } = await until(60_000, `${name}: ${is}`, async () => {
      const [hit] = (await client.search({ name, status: 'any' })).results
      const entity = hit && (await client.get(hit.entity_id))
      if (entity && is(entity)) return entity
      throw new Error(JSON.stringify(entity ?? watcher.stderr))
    })
    return value
  }

  test('checks, reads and calls hosted servers, with and without TLS', async () => {
    for (const name of ['secure', 'plain', 'card']) assert.equal((await shown(name, isActive)).tools_count, 10)
    await shown('port', isActive)
    for (const name of ['secure', 'plain']) {
      const call = () => cluster.command(`call ${name} tide_0`, { ROLLCALL_TOKEN: token })
      await until(60_000, `a call of ${name}`, async () => (await call()).code === 0)
    }
    assert.equal(servers.logins.get('/mcp/secure'), 'Bearer own')
    assert.match((await shown('guarded', isActive)).health.check, /needs a login/)
  })

  test('hears of changed tools', async () => {
    await shown('stream', isActive)
    announcing.tools = [tool('high_water'), tool('low_water')]
    await announcing.announce()
    await shown('stream', ({ tools_count: tools }) => tools === 2)
  })

  test("sends the owner's header Host to the server, and not the password of the proxy", async () => {
    await shown('exact', isActive)
    assert.deepEqual([seen[0].host, seen[0]['proxy-authorization']], ['shop.example', undefined])
  })

  test('leaves the proxy out for loopback and NO_PROXY', async () => {
    await shown('near', isActive)
    assert.doesNotMatch((await shown('excepted', hasFailed)).health.check, /proxy/)
    assert.doesNotMatch(mapping.asked.join(), /127\.0\.0\.1|excepted/)
  })

  test('verifies the certificate of the server', async () => {
    assert.match((await shown('impostor', hasFailed)).health.check, /does not match certificate/)
  })

  test('a failure at the proxy is one of the service, and names the proxy without its password', async () => {
    for (const name of ['unknown', 'unknown-plain', 'unknown-port', 'denied', 'refused', 'refused-plain']) {
      const { check } = (await shown(name, hasFailed)).health
      assert.match(check, /^[^(]* [45]\d\d \(through the proxy http:\/\/127\.0\.0\.1:\d+ of HTTPS?_PROXY\)$/)
    }
    assert.doesNotMatch(watcher.stdout + watcher.stderr + refused.stdout + refused.stderr, /made-up/)
  })
})
