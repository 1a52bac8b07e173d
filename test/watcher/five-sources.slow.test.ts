/** One table of cases against each source of `rollcall run`. Every source watches a server of its own. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { withApiServer, withoutKubernetes } from '../deploy/api-server.ts'
import { mockEngine } from './support/mock-engine.ts'
import { hasFailed, isActive, startRegistry } from './support/registry.ts'
import { sdkServer, tool, withoutSdk } from './support/sdk-server.ts'
import { servicesOf } from './support/services.ts'

const { newDesk, shown } = await startRegistry()

const TIMEOUT = '4s'
const LOGIN = 'Bearer made-up'
const flagsOf = (name, url) => [
  '--name',
  name,
  '--url',
  url,
  '--timeout',
  TIMEOUT,
  '--header',
  `authorization: ${LOGIN}`,
]
const keysOf = (url) => ({ 'rollcall.url': url, 'rollcall.timeout': TIMEOUT, 'rollcall.headers.authorization': LOGIN })

/** Each passes the arguments and the environment of its watcher to `use`. */
const SOURCES = {
  url: ({ name, url }, use) => use(flagsOf(name, url)),
  command: ({ name, url }, use) => {
    const command = "process.on('SIGTERM', () => process.exit(0)); setTimeout(() => {}, 600_000)"
    return use([...flagsOf(name, url), '--drain', '0s', '--', process.execPath, '-e', command])
  },
  file: ({ name, url, desk }, use) => {
    const services = [{ name, url, timeout: TIMEOUT, headers: { authorization: LOGIN } }]
    writeFileSync(desk.path('services.yaml'), JSON.stringify({ services }))
    return use(['--file', desk.path('services.yaml')])
  },
  docker: async ({ name, url, desk }, use) => {
    const engine = await mockEngine(desk.path('docker.sock'))
    engine.run({ [name]: keysOf(url) })
    await use(['--docker'], { DOCKER_HOST: engine.host }).finally(engine.close)
  },
  kubernetes: ({ name, url, desk }, use) =>
    withApiServer(desk.home, async (api) => {
      await servicesOf(api).add(name, keysOf(url))
      await use(['--kubernetes'], { KUBECONFIG: api.kubeconfig })
    }),
}

const CASES = {
  start: async ({ sees }) => {
    const isDescribed = (entity) => isActive(entity) && entity.tools_count !== undefined
    const { tools_count: tools, transport, version, health } = await sees(isDescribed)
    assert.deepEqual([tools, transport, version, health], [1, 'streamable-http', '1', { check: 'ok' }])
  },
  'changed tools': async ({ server, sees }) => {
    const before = server.opened
    server.tools = [tool('high_water'), tool('low_water')]
    await server.announce()
    await sees(({ tools_count: tools }) => tools === 2)
    assert.equal(server.opened, before)
  },
  failure: async ({ server, sees }) => {
    await server.refuse(502)
    const { tools_count: tools, health } = await sees(hasFailed)
    assert.deepEqual([tools, health], [2, { check: `${server.url} answered 502` }])
  },
  recovery: async ({ server, sees }) => {
    server.tools = [tool('high_water')]
    await server.refuse(0)
    await sees((entity) => isActive(entity) && entity.tools_count === 1)
  },
  'slow answers': async ({ server, sees }) => {
    server.delayMs = 60_000
    const { health } = await sees(hasFailed)
    assert.deepEqual(health, { check: `${server.url} did not finish its answer within 4 s` })
    server.delayMs = 500
    await sees(isActive)
    server.delayMs = 0
  },
  login: async ({ server, sees, watcher }) => {
    await server.refuse(401)
    await watcher.printed(/needs a login \(HTTP 401\), although the watcher sends one/, 60_000)
    const { status, tools_count: tools } = await sees(({ health }) => /needs a login/.test(health?.check))
    assert.deepEqual([status, tools], ['active', 1])
    await server.refuse(0)
    await sees(({ health }) => health?.check === 'ok')
  },
  stop: async ({ kind, server, sees, watcher }) => {
    watcher.kill('SIGTERM')
    assert.equal((await watcher.ended).code, 0)
    // A single run speaks for its own program. The watcher of a fleet says goodbye only for itself.
    const isSingle = kind === 'url' || kind === 'command'
    await sees(({ state }) => state === (isSingle ? 'stopped' : 'unknown'))
    assert.equal(server.sessions.size, 0)
  },
}

test('all sources give the same results', { concurrency: true, skip: withoutSdk }, async (t) => {
  const runs = Object.entries(SOURCES).map(([kind, source]) =>
    t.test(kind, { concurrency: 1, skip: kind === 'kubernetes' && withoutKubernetes() }, async (t) => {
      const name = `of-${kind}`
      const [desk, server] = [await newDesk(), await sdkServer()]
      t.after(server.close)
      await source({ name, url: server.url, desk }, async (args, environment) => {
        const watcher = desk.start(['run', ...args], environment)
        for (const [title, run] of Object.entries(CASES))
          await t.test(title, () => run({ kind, server, watcher, sees: (is) => shown(name, is) }))
      })
    }),
  )
  await Promise.all(runs)
})
