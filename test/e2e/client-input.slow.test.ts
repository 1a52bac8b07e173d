/** The command and both clients behind a real forward proxy, and the Python package with input as people write it. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { mkdtemp } from 'node:fs/promises'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { createServer } from 'node:tls'
import { promisify } from 'node:util'
import { BYPASSED, INVALID_REGISTRIES, REGISTRIES } from '../../packages/clients/client/test/written-input.ts'
import { Desk } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { ManyServers } from './support/many-servers.ts'
import { startMappingProxy } from './support/mapping-proxy.ts'
import { Cluster } from './support/node-process.ts'
import { runPython, withoutPython } from './support/python-sources.ts'
import { selfSigned } from './support/self-signed.ts'
import { startTinyproxy, withoutTinyproxy } from './support/tinyproxy.ts'

const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-input-')), [])
const cluster = await Cluster.start(1)
after(() => Promise.all([desk.clear(), cluster.stop()]))
const node = new URL(cluster.node(0).url)

const certificate = selfSigned(desk.home)
const skip = withoutTinyproxy || (certificate === undefined && 'openssl is not installed')

describe('behind a proxy', { skip }, async () => {
  if (certificate === undefined) return
  const proxy = await startTinyproxy(desk.path('tinyproxy.conf'))
  const withTls = async ({ port, hostname }: URL) => {
    const server = createServer(certificate, (socket) => {
      const plain = connect(Number(port), hostname).on('error', () => socket.destroy())
      socket
        .on('error', () => plain.destroy())
        .pipe(plain)
        .pipe(socket)
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => server.close() }
  }
  const tls = await withTls(node)
  after(() => Promise.all([proxy.stop(), tls.close()]))
  const secure = tls.address
  const variables = (password = 'made-up-word') => ({
    HTTP_PROXY: `ada:${password}@${proxy.address}`,
    https_proxy: `http://ada:${password}@${proxy.address}/`,
    NO_PROXY: '<-loopback>',
    NODE_EXTRA_CA_CERTS: certificate.certFile,
    SSL_CERT_FILE: certificate.certFile,
  })
  const plainRequests = [`POST ${node.origin}/v1/entities`, `CONNECT ${node.host}`]
  /** Runs the work and waits until the proxy has logged these requests. */
  const through = async (requests: readonly string[], work: () => Promise<unknown>): Promise<void> => {
    proxy.log.stdout = ''
    await work()
    for (const request of requests) await proxy.log.printed(new RegExp(`: ${request} HTTP`), 10_000)
  }

  test('the command registers and sends heartbeats, with and without TLS', async () => {
    for (const [name, registry, requests] of [
      ['plain', node.origin, plainRequests],
      ['secure', `https://${secure}`, [`CONNECT ${secure} HTTP[^]*: CONNECT ${secure}`]],
    ] as const) {
      await through(requests, async () => {
        const args = ['--registry', registry, '--key', desk.path(name), '--name', name, '--url', 'http://a.test']
        const running = desk.start(['run', '--no-detect', '--check', 'none', ...args], variables())
        await running.printed(/is running/)
        running.kill('SIGTERM')
        assert.equal((await running.ended).code, 0)
      })
    }
  })

  test('a refusal names the proxy and not its password', async () => {
    const { code, stderr } = await desk.run(['search', '--registry', node.origin], variables('made-up-wrong'))
    assert.notEqual(code, 0)
    assert.match(stderr, /through the proxy http:\/\/127\.0\.0\.1:\d+ of HTTP_PROXY/)
    assert.doesNotMatch(stderr, /made-up/)
  })

  const runClient = (env: Record<string, string>) => {
    const program = `
      import { generateSeed, HeartbeatSession, nobleSigner, RollcallClient } from '@rollcall/client'
      const [registries, signer] = [['${node.host}'], nobleSigner(generateSeed())]
      await new RollcallClient({ registries, signer }).ensure({ name: 'library', entity_url: 'http://a.test' })
      const session = new HeartbeatSession({ registries, entities: [{ signer }] })
      session.on('acked', () => session.stop())
      session.start()`
    const flags = typeof WebSocket === 'undefined' ? ['--experimental-websocket'] : []
    const options = { cwd: repoRoot, env, timeout: 60_000 }
    return promisify(execFile)(process.execPath, [...flags, '--input-type=module', '-e', program], options)
  }

  test('the client for TypeScript needs no option, also with the WebSocket of Node', () =>
    through(plainRequests, () => runClient(variables())))

  test('the client for Python uses it, and names it in a refusal', { skip: withoutPython }, () =>
    through([...plainRequests, `CONNECT ${secure}`], async () => {
      const program = `
for name, registry in [("py-plain", "${node.host}"), ("py-secure", "https://${secure}")]:
    client = Client([registry], Key.generate())
    client.ensure(name, entity_url="http://a.test")
    with client.heartbeats() as heartbeats:
        assert heartbeats.wait_active(30)
for proxy in ["ada:made-up-wrong@${proxy.address}", "http://ada:made-up/word@${proxy.address}"]:
    os.environ["HTTP_PROXY"] = proxy
    print(outcome(lambda: Client(["${node.host}"]).search()))`
      const printed = await runPython(program, variables())
      assert.match(printed, /the proxy http:\/\/127\.0\.0\.1:\d+.*\n.*invalid HTTP_PROXY/)
      assert.doesNotMatch(printed, /made-up/)
    }),
  )

  test('calls from Python use it, and have not run after a refusal', { skip: withoutPython }, () =>
    through([`POST ${node.origin}/v1/calls`, `CONNECT ${secure}`], async () => {
      const program = `
for password in ("made-up-word", "made-up-wrong"):
    os.environ["HTTP_PROXY"] = os.environ["https_proxy"] = f"ada:{password}@${proxy.address}"
    for registry in ("${node.host}", "https://${secure}"):
        try:
            Client(registry).call("nobody:nothing")
        except RollcallError as error:
            print(error.ran, error.request_id is not None, "through the proxy" in str(error), "made-up" in str(error))`
      const [byNode, byProxy] = ['no True False False\n', 'no False True False\n']
      assert.equal(await runPython(program, variables()), byNode.repeat(2) + byProxy.repeat(2))
    }),
  )

  describe('that answers CONNECT with another 2xx than 200', async () => {
    const servers = await new ManyServers().start()
    const agent = await withTls(new URL(servers.url))
    const ports = Object.fromEntries([secure, node.host, agent.address].map((one) => [one, Number(one.split(':')[1])]))
    const other = await startMappingProxy(ports, '202 Accepted\r\nContent-Length: 5')
    after(() => [servers.stop(), agent.close(), other.stop()])
    const env = { ...variables(), HTTP_PROXY: other.address, https_proxy: other.address }

    test('the command registers, sends heartbeats and calls', async (t) => {
      const url = `https://${agent.address}`
      const args = ['--registry', `https://${secure}`, '--key', desk.path('other'), '--name', 'other', '--url', url]
      const running = desk.start(['run', '--no-detect', '--check', 'none', ...args], env)
      t.after(() => running.kill('SIGKILL'))
      await running.printed(/is running/)
      const { code, stderr } = await desk.run(['call', 'other', '/web', '--registry', node.origin], env)
      assert.equal(code, 0, stderr)
      assert.ok(other.asked.includes(`CONNECT ${agent.address}`))
    })

    test('the WebSocket of Node connects', () => runClient(env))

    test('the client for Python registers and sends heartbeats', { skip: withoutPython }, async () => {
      const program = `
client = Client(["https://${secure}"], Key.generate())
client.ensure("py-other", entity_url="http://a.test")
with client.heartbeats() as heartbeats:
    assert heartbeats.wait_active(30)
print(outcome(lambda: Client(["https://unmapped.test"]).search()))`
      assert.match(await runPython(program, env), /502 Bad Gateway \(through the proxy http:/)
    })
  })
})

describe('the Python package', { skip: withoutPython }, () => {
  test('reads registries and NO_PROXY like the client for TypeScript', async () => {
    const program = `
from rollcall.proxy import proxy_for
registries, invalid, bypassed = json.loads(os.environ["CASES"])
for text, url in registries:
    assert Client(text)._nodes.current == url, text
for text, cause in invalid:
    message = outcome(lambda: Client([text]))
    assert cause in message and "made-up" not in message, message
for url, os.environ["NO_PROXY"], is_direct in bypassed:
    assert (proxy_for(url) is None) == is_direct, (url, os.environ["NO_PROXY"])
print(outcome(lambda: Client("a.test", Key.generate()).heartbeats(check="http://ada:made-up@a.test")))`
    const CASES = JSON.stringify([REGISTRIES, INVALID_REGISTRIES, BYPASSED])
    assert.match(await runPython(program, { CASES, HTTP_PROXY: 'proxy.test:3128' }), /^invalid check: .* password/)
  })

  test('reads key files as editors save them, and says what is wrong with others', async () => {
    const id = (await desk.call(['keys', 'new', '-q', '--key', desk.path('key')])).stdout.trim()
    const text = readFileSync(desk.path('key'), 'utf8')
    const files = {
      bom: `\uFEFF${text.replaceAll('\n', '\r\n')}`,
      utf16: Buffer.from(`\uFEFF${text}`, 'utf16le'),
      comma: text.replace(/\s*\}\s*$/, ',\n}'),
      large: text.padEnd(2 ** 21),
    }
    for (const [name, content] of Object.entries(files)) writeFileSync(desk.path(name), content)
    const program = `
for name in ${JSON.stringify(Object.keys(files))}:
    print(outcome(lambda: Key.load("~/" + name).agent_id))`
    const printed = await runPython(program, { HOME: desk.home })
    assert.match(printed, new RegExp(`^${id}\n${id}\n.*line \\d, column \\d+.*\n.*larger than 1048576 bytes\n$`))
  })
})

test('L2: heartbeats in Python follow a clock that was two hours ahead as soon as it is corrected', {
  skip: withoutPython,
}, async () => {
  const printed = await runPython(`
from types import SimpleNamespace
from unittest.mock import patch
from rollcall.heartbeats import Heartbeats
beats = SimpleNamespace(_latest_ms=0)
for now_ms in (100_000, 7_300_000, 160_000, 159_000):
    with patch("time.time_ns", return_value=now_ms * 1_000_000):
        print(Heartbeats._next_ms(beats), end=" ")`)
  assert.equal(printed.trim(), '100000 7300000 160000 160001')
})
