/** An open cluster of the latest release, with all kinds of readers, is upgraded in each way that the changelog gives, and in none. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { DEFAULT_ACCESS } from '@rollcall/testkit'
import { atBuiltDesk, Running } from '../../packages/cli/test/command.ts'
import { ask } from '../access/ask.ts'
import { SingleNodeAgent } from '../e2e/support/beating.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster, killWithThisProcess, NodeProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { builtRelease } from './build-release.ts'

const skip = spawnSync('traefik', ['version']).status === 0 ? false : 'traefik is not installed'
const TIMES = [
  'heartbeat.interval_seconds=2',
  'heartbeat.inactive_threshold_seconds=60',
  'heartbeat.max_clock_skew_seconds=8',
]

const WAYS = {
  'naming the two settings': {
    file: '[access]\nread = "everyone"\n[registration]\npolicy = "open"\n',
    hasTokens: false,
  },
  'handing out tokens': { file: '[access]\nopen_networks = ["127.0.0.0/8"]\n', hasTokens: true },
}

const startOld = (t, program, args, variables) => {
  const child = spawn(program, args, { env: { PATH: process.env.PATH, ...variables } })
  killWithThisProcess(child)
  t.after(() => child.kill('SIGKILL'))
  return new Running(child)
}

for (const [way, { file, hasTokens }] of Object.entries(WAYS))
  test(`DNS, Traefik, a link and all instances outlast an upgrade by ${way}`, { skip }, (t) =>
    atBuiltDesk(async (desk) => {
      const [old, settingsFile] = [await builtRelease(), desk.path('node.toml')]
      const install = (name, program) => {
        rmSync(desk.path(`${name}.js`), { force: true })
        symlinkSync(program, desk.path(`${name}.js`))
        return desk.path(`${name}.js`)
      }
      writeFileSync(settingsFile, '')
      const [nodes, dnsOf] = [[], new Map()]
      t.after(() => Promise.allSettled(nodes.map((node) => node.kill())))
      for (const name of ['node-a', 'node-b']) {
        dnsOf.set(name, `127.0.0.1:${await freePort()}`)
        const settings = [
          ...DEFAULT_ACCESS,
          ...TIMES,
          `dns.listen=${dnsOf.get(name)}`,
          `mesh.cluster_key_file=${desk.path('cluster.key')}`,
        ]
        const init = {
          name,
          settings,
          dataDir: desk.path(name),
          join: nodes.map(({ mesh }) => mesh),
          program: install(name, old),
        }
        nodes.push(new NodeProcess({ ...init, environment: { ROLLCALL_CONFIG: settingsFile } }))
        await (await nodes.at(-1).start()).ready()
      }
      const [a, b] = nodes
      const mint = async (scope) =>
        (
          await desk.call([
            'token',
            'mint',
            '--cluster',
            '--scope',
            scope,
            '-q',
            '--data',
            desk.home,
            '--registry',
            a.url,
          ])
        ).stdout.trim()
      const [reader, ofZynd] = [await mint('search'), await mint('search,register')]
      const read = async (node, path) =>
        JSON.parse((await ask(node.url + path, { headers: { authorization: `Bearer ${reader}` } })).text)

      // These two have no token, and keep running through the upgrade.
      const site = createServer((_, response) => response.end('shop')).listen(0, '127.0.0.1')
      t.after(() => site.close().closeAllConnections())
      await once(site, 'listening')
      const url = `http://127.0.0.1:${site.address().port}`
      const words = ['run', '--name', 'shop', '--url', url, '--check', 'auto', '--registry', a.url, '--registry', b.url]
      const wrapper = startOld(t, process.execPath, [old, ...words], { HOME: desk.path('wrapper') })
      const zynd = new ZyndAgent('weather')
      assert.equal((await zynd.register(a.url)).status, 201)
      const beating = new SingleNodeAgent(zynd, a)
      t.after(() => beating.stop())

      const [proxyPort, headers] = [await freePort(), hasTokens ? { Authorization: `Bearer ${reader}` } : undefined]
      const traefik = {
        entryPoints: { web: { address: `127.0.0.1:${proxyPort}` } },
        providers: {
          providersThrottleDuration: '100ms',
          http: { endpoint: `${a.url}/v1/discovery/traefik`, pollInterval: '500ms', headers },
        },
        global: { checkNewVersion: false, sendAnonymousUsage: false },
      }
      writeFileSync(desk.path('traefik.yml'), JSON.stringify(traefik))
      startOld(t, 'traefik', [`--configFile=${desk.path('traefik.yml')}`])
      const link = { name: 'old', url: b.url, ...(hasTokens && { token: reader, allow: 'anyone' }) }
      const partner = await Cluster.start(1, [`links.registries=${JSON.stringify([link])}`])
      t.after(() => partner.stop())

      const works = (name) =>
        until(90_000, `all readers finding ${name}`, async () => {
          for (const server of dnsOf.values()) {
            const resolver = new Resolver({ timeout: 2_000, tries: 1 })
            resolver.setServers([server])
            assert.deepEqual(await resolver.resolve4(`${name}.rollcall.internal`), ['127.0.0.1'])
          }
          assert.equal(
            (await ask(`http://127.0.0.1:${proxyPort}/`, { headers: { host: `${name}.rollcall.internal` } })).text,
            'shop',
          )
          assert.match((await ask(`${partner.node(0).url}/v1/search?q=shop&federated=true`)).text, /"name":"shop"/)
          return true
        })
      await works('shop')

      const check = await desk.call([
        'node',
        'check',
        '--data',
        a.dataDir,
        '--http',
        new URL(a.url).host,
        '--set',
        `dns.listen=${dnsOf.get(a.name)}`,
      ])
      assert.deepEqual([check.code, /access\.open_networks/.test(check.stderr)], [1, true])
      writeFileSync(settingsFile, file)
      for (const node of nodes) {
        assert.equal(await node.kill('SIGTERM'), 0)
        install(node.name, ROLLCALL)
        await (await node.start()).ready()
        await works('shop')
      }

      // Traefik keeps its last routes when it is refused, so only a new name shows that it still reads.
      const zyndUrl = hasTokens ? `${a.url}/t/${ofZynd}` : a.url
      const newcomer = new ZyndAgent('newcomer')
      assert.equal((await newcomer.register(zyndUrl, { entity_url: url })).status, 201)
      const socket = await newcomer.connect(zyndUrl)
      socket.send(newcomer.frame())
      await works('newcomer')
      socket.close()
      assert.deepEqual(
        [await zynd.status(zyndUrl), (await zynd.update(zyndUrl, { summary: 'Restarted.' })).status],
        ['active', 200],
      )

      const upgradedMs = Date.now()
      for (const node of nodes) {
        await until(60_000, `new heartbeats at ${node.name}`, async () => {
          const entities = (await Promise.all(nodes.map((one) => read(one, '/v1/entities')))).flatMap(
            (one) => one.entities,
          )
          const beating = entities.filter((one) => Date.parse(one.last_heartbeat) > upgradedMs).map(({ name }) => name)
          return beating.includes('shop') && beating.includes('weather')
        })
        assert.deepEqual((await read(node, '/v1/history?type=inactive')).transitions, [])
        assert.equal((await ask(`${node.url}/v1/search`)).status, hasTokens ? 401 : 200)
      }
      assert.equal(wrapper.hasEnded, false, wrapper.stderr)
    }),
  )

test('without any step, a node opens the data of the latest release, and is closed', (t) =>
  atBuiltDesk(async (desk) => {
    const startWith = async (program) => {
      const node = new NodeProcess({ name: 'a', dataDir: desk.path('a'), settings: DEFAULT_ACCESS, join: [], program })
      t.after(() => node.kill())
      await (await node.start()).ready()
      return node
    }
    const [old, agent] = [await startWith(await builtRelease()), new ZyndAgent('weather')]
    assert.equal((await agent.register(old.url)).status, 201)
    assert.match(
      (await desk.call(['node', 'check', '--data', desk.path('a')])).stdout,
      /^access: closed, so reading and registering/m,
    )
    await old.kill('SIGTERM')
    const { url } = await startWith(ROLLCALL)
    assert.deepEqual(
      [(await ask(`${url}/v1/entities`)).status, (await new ZyndAgent('stranger').register(url)).status],
      [401, 401],
    )
    assert.match(
      (await desk.call(['info', agent.id, '--registry', url], { ROLLCALL_NODE_DATA_DIR: desk.path('a') })).stdout,
      /weather/,
    )
  }))
