/** DNS clients find active entities through a node. */
import assert from 'node:assert/strict'
import { execFile, spawn, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { FailoverAgent, moreBeats } from '../e2e/support/beating.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster, FAST } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { documented } from './support/documented.ts'

const LIVE = 'live.rollcall.internal'
const GONE = 'gone.rollcall.internal'

let port: number
let cluster: Cluster
let live: FailoverAgent
const running: FailoverAgent[] = []

/** Web server of the live agent. */
const agent = createServer((_request, response) => response.end('hello from the agent'))

before(async () => {
  port = await freePort()
  cluster = await Cluster.start(1, [...FAST, `dns.listen=127.0.0.1:${port}`])
  agent.listen(0, '127.0.0.1')
  await once(agent, 'listening')
  const { url } = cluster.node(0)
  const start = async (name: string): Promise<FailoverAgent> => {
    const owner = new ZyndAgent(name)
    assert.equal((await owner.register(url, { entity_url: `http://127.0.0.1:${agentPort()}` })).status, 201)
    const beating = new FailoverAgent(owner, [url])
    running.push(beating)
    return beating
  }
  live = await start('live')
  const gone = await start('gone')
  await moreBeats(running, 1)
  assert.deepEqual(await resolver().resolve4(GONE), ['127.0.0.1'])
  await gone.session.stop()
  await until(10_000, 'the goodbye', async () => (await gone.agent.status(url)) === 'inactive')
})

after(async () => {
  for (const beating of running) await beating.stop()
  agent.close()
  await cluster.stop()
})

const agentPort = (): number => (agent.address() as AddressInfo).port

const resolver = (): Resolver => {
  const own = new Resolver()
  own.setServers([`127.0.0.1:${port}`])
  return own
}

test('the resolver of Node finds an active agent, and none that said goodbye', async () => {
  assert.deepEqual(await resolver().resolve4(LIVE), ['127.0.0.1'])
  const [service] = await resolver().resolveSrv(LIVE)
  assert.equal(service?.port, agentPort())
  assert.deepEqual(await resolver().resolve4(service?.name ?? ''), ['127.0.0.1'])
  await assert.rejects(resolver().resolve4(GONE), { code: 'ENOTFOUND' })
})

for (const transport of ['notcp', 'tcp']) {
  test(`dig +${transport} finds an active agent, and none that said goodbye`, async (t) => {
    if (spawnSync('dig', ['-v']).status !== 0) return t.skip('dig is not installed')
    const dig = async (...args: string[]): Promise<string> => {
      const options = ['@127.0.0.1', '-p', String(port), `+${transport}`, '+tries=1']
      return (await promisify(execFile)('dig', [...options, ...args])).stdout
    }
    assert.equal(await dig('+short', LIVE), '127.0.0.1\n')
    assert.match(await dig('+short', 'TXT', LIVE), new RegExp(`^"id=${live.agent.id}" "url=.*" "status=active"\n$`))
    assert.match(await dig(LIVE), /status: NOERROR.*\n;; flags: qr aa rd;/)
    assert.match(await dig(GONE), /status: NXDOMAIN/)
    assert.match(await dig('example.org'), /status: REFUSED/)
  })
}

test('Caddy proxies to the address of an active agent until its goodbye', async (t) => {
  if (spawnSync('caddy', ['version']).status !== 0) return t.skip('caddy is not installed')
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-caddy-'))
  const url = `http://127.0.0.1:${await freePort()}`
  const config = join(folder, 'Caddyfile')
  const proxy = await documented('docs/dns.md', 'reverse_proxy', {
    'weather.rollcall.internal 5000': `${LIVE} ${agentPort()}`,
    '127.0.0.1:5300': `127.0.0.1:${port}`,
  })
  await writeFile(config, `{\n  admin off\n}\n${url} {\n${proxy}}\n`)
  const env = { ...process.env, HOME: folder, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder }
  const caddy = spawn('caddy', ['run', '--adapter', 'caddyfile', '--config', config], { env, stdio: 'ignore' })
  const ended = once(caddy, 'exit')
  t.after(async () => {
    caddy.kill()
    await ended
    await rm(folder, { recursive: true, force: true })
  })
  const { value } = await until(20_000, 'caddy answers', async () => (await fetch(url)).text())
  assert.equal(value, 'hello from the agent')
  await live.session.stop()
  await until(20_000, 'no answer after the goodbye', async () => (await fetch(url)).status === 503)
})
