/** Runs the examples for reverse proxies with the real programs, in front of a node. */

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { CONTENTS_MEDIA_TYPE, LIMITS } from '@rollcall/protocol'
import { atBuiltDesk, type Desk, Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster, FAST } from '../e2e/support/node-process.ts'
import { type Certificate, selfSigned } from '../e2e/support/self-signed.ts'
import { until, within } from '../e2e/support/wait.ts'

interface Place extends Certificate {
  readonly folder: string
  /** Port of the proxy on 127.0.0.1. */
  readonly port: number
  /** HOST:PORT of the node. */
  readonly node: string
}

interface Proxy {
  readonly file: string
  /** The program, and the argument that prints its version. */
  readonly program: readonly [name: string, version: string]
  /** Replaces the address, the certificate and the node of the example. */
  readonly replacements: (place: Place) => Readonly<Record<string, string>>
  readonly args: (config: string, place: Place) => Promise<readonly string[]>
}

const LETSENCRYPT = '/etc/letsencrypt/live/registry.example.org'

const PROXIES: Readonly<Record<string, Proxy>> = {
  nginx: {
    file: 'nginx.conf',
    program: ['nginx', '-v'],
    replacements: ({ port, node, certFile, keyFile }) => ({
      'listen 443': `listen 127.0.0.1:${port}`,
      'listen [::]:443 ssl;': '',
      [`${LETSENCRYPT}/fullchain.pem`]: certFile,
      [`${LETSENCRYPT}/privkey.pem`]: keyFile,
      '127.0.0.1:8081': node,
    }),
    args: async (config, { folder }) => {
      const main = join(folder, 'main.conf')
      const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${folder};`)
      await writeFile(
        main,
        `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr;
events {}
http { access_log ${folder}/access.log; ${paths.join(' ')} include ${config}; }
`,
      )
      return ['-e', 'stderr', '-c', main]
    },
  },
  Caddy: {
    file: 'Caddyfile',
    program: ['caddy', 'version'],
    replacements: ({ port, node, certFile, keyFile }) => ({
      '\tlog default {': '\tadmin off\n\tauto_https disable_redirects\n\tlog default {',
      'registry.example.org {': `https://localhost:${port} {
	tls ${certFile} ${keyFile}`,
      '127.0.0.1:8081': node,
    }),
    args: async (config) => ['run', '--adapter', 'caddyfile', '--config', config],
  },
  Traefik: {
    file: 'traefik.yml',
    program: ['traefik', 'version'],
    replacements: ({ folder, port, node, certFile, keyFile }) => ({
      'address: :443': `address: 127.0.0.1:${port}`,
      'providers:': 'accessLog: {}\nproviders:',
      '/etc/traefik': folder,
      'Host(`registry.example.org`)': 'Host(`localhost`)',
      [`${LETSENCRYPT}/fullchain.pem`]: certFile,
      [`${LETSENCRYPT}/privkey.pem`]: keyFile,
      '127.0.0.1:8081': node,
    }),
    args: async (config) => [`--configFile=${config}`],
  },
}

/** Starts a proxy with its example. */
const startProxy = async (proxy: Proxy, place: Place): Promise<Running> => {
  let text = await readFile(join(repoRoot, 'deploy/proxy', proxy.file), 'utf8')
  for (const [from, to] of Object.entries(proxy.replacements(place))) {
    assert.ok(text.includes(from), `${proxy.file} contains ${from}`)
    text = text.replaceAll(from, () => to)
  }
  const config = join(place.folder, proxy.file)
  await writeFile(config, text)
  const env = { ...process.env, HOME: place.folder, XDG_DATA_HOME: place.folder, XDG_CONFIG_HOME: place.folder }
  return new Running(spawn(proxy.program[0], await proxy.args(config, place), { env }))
}

/** Sends a request to the proxy from another address of this machine. */
const requestFrom = async (
  localAddress: string,
  { port, cert }: Place,
  options: { readonly method?: string; readonly path: string; readonly headers?: Record<string, string> },
  body?: string,
): Promise<IncomingMessage> => {
  const sent = request({ host: 'localhost', family: 4, port, ca: cert, localAddress, agent: false, ...options }).end(
    body,
  )
  const [response] = await within(10_000, options.path, once(sent, 'response'))
  return response
}

/** Reads a stream until it contains the text. */
const readUntil = async (stream: IncomingMessage, text: string): Promise<void> => {
  let received = ''
  for await (const chunk of stream) {
    received += String(chunk)
    if (received.includes(text)) return
  }
  assert.fail(`the stream ended without ${text}: ${received}`)
}

const checkProxy = async (t: TestContext, desk: Desk, proxy: Proxy): Promise<void> => {
  const [program, version] = proxy.program
  if (spawnSync(program, [version]).status !== 0) return t.skip(`${program} is not installed`)
  const certificate = selfSigned(desk.home)
  if (certificate === undefined) return t.skip('openssl is not installed')
  const port = await freePort()
  const settings = ['http.trust_proxy=true', 'limits.registrations_per_address_per_minute=1']
  const cluster = await Cluster.start(1, [...FAST, ...settings])
  t.after(() => cluster.stop())
  const place = { ...certificate, folder: desk.home, port, node: new URL(cluster.node(0).url).host }
  const running = await startProxy(proxy, place)
  try {
    const isReady = async () => (await requestFrom('127.0.0.1', place, { path: '/ready' })).statusCode === 200
    await until(20_000, 'ready proxy', isReady).catch((error) =>
      assert.fail(`${error}\n${running.stdout}${running.stderr}`),
    )
    await checkForwarding(desk, place)
    await checkLogs(place, running, () => cluster.node(0).kill())
  } finally {
    // Before the desk removes the folder of the proxy.
    running.kill('SIGKILL')
    await running.ended
  }
}

const checkForwarding = async (desk: Desk, place: Place): Promise<void> => {
  const events = await requestFrom('127.0.0.1', place, { path: '/v1/events' })
  Object.assign(desk.environment, {
    NODE_EXTRA_CA_CERTS: place.certFile,
    ROLLCALL_REGISTRY_URL: `https://localhost:${place.port}`,
  })
  await desk.run(['keys', 'new'])
  const agent = desk.start([
    'run',
    '--json',
    '--name',
    'weather',
    '--url',
    'http://127.0.0.1:5000',
    '--no-detect',
    '--check',
    'none',
  ])
  await within(20_000, 'the event of the agent', readUntil(events, 'weather'))
  await agent.printed(/(?:"acked"[\s\S]*){3}/)
  assert.doesNotMatch(agent.stdout, /"closed"/)

  const write = async (from: string, forged: string): Promise<number | undefined> => {
    const headers = { 'x-forwarded-for': forged }
    return (await requestFrom(from, place, { method: 'POST', path: '/v1/entities', headers })).statusCode
  }
  assert.equal(await write('127.0.0.2', '192.0.2.1'), 400)
  assert.equal(await write('127.0.0.2', '192.0.2.2'), 429, 'a forged address does not avoid the limit')
  assert.equal(await write('127.0.0.3', '192.0.2.2'), 400, 'each address has its own limit')

  const contents = { method: 'POST', path: '/v1/entities', headers: { 'content-type': CONTENTS_MEDIA_TYPE } }
  const largest = await requestFrom('127.0.0.4', place, contents, '[]'.padEnd(LIMITS.contentRequestBytesMax))
  assert.equal(largest.statusCode, 400, 'the largest body reaches the node')
}

const checkLogs = async (place: Place, proxy: Running, killNode: () => Promise<unknown>): Promise<void> => {
  const paths = ['/t/rcc_SECRET/v1/entities', '/onboard?registry_url=https%3A%2F%2Flocalhost%2Ft%2Frcc_SECRET']
  const statusOf = async (path: string) => (await requestFrom('127.0.0.5', place, { path })).resume().statusCode
  assert.equal(await statusOf('/t/rcc_SECRET/health'), 200)
  await killNode()
  for (const path of [...paths, '/last']) assert.equal(await statusOf(path), 502)
  const file = join(place.folder, 'access.log')
  const logs = () => proxy.stdout + proxy.stderr + (existsSync(file) ? readFileSync(file, 'utf8') : '')
  await until(20_000, 'the last request in the log', async () => logs().includes('/last'))
  assert.doesNotMatch(logs(), /SECRET/)
}

for (const [name, proxy] of Object.entries(PROXIES)) {
  test(`${name} forwards sessions, events, large bodies and client addresses, and logs no token`, (t) =>
    atBuiltDesk((desk) => checkProxy(t, desk, proxy)))
}
