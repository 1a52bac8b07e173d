/** A closed node with many entities, and a team whose watcher offers servers, an agent, an API and a guard. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { RollcallClient } from '@rollcall/client'
import { loadNodeKey } from '@rollcall/data'
import { createClusterKey } from '@rollcall/node'
import { startAgent } from '../../../packages/calls/calls/test/nodes/support/agent.ts'
import { startLedger } from '../../../packages/calls/calls/test/nodes/support/ledger.ts'
import { httpWorkshop } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { DEFAULT_ACCESS, killWithThisProcess, NodeProcess } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'
import { activeRows } from '../seed/active.ts'
import { writeStore } from '../seed/stores.ts'

const SETTINGS = [
  ...DEFAULT_ACCESS,
  'cards.allow_private_addresses=true',
  'heartbeat.inactive_threshold_seconds=3000',
  'limits.socket_idle_seconds=3600',
  'limits.reads_per_address_per_minute=0',
]

/** Its last line of output is the CPU time of the process. */
export const WITH_CPU_TIME = [
  '--import',
  'data:text/javascript,process.on("exit",()=>{const{user,system}=process.cpuUsage();console.error((user+system)/1000)})',
]

const startApi = async (operations) => {
  const get = (at) => ({ get: { operationId: `get_${at}`, responses: { 200: { description: 'An order.' } } } })
  const paths = Object.fromEntries(Array.from({ length: operations }, (_, at) => [`/orders/${at}`, get(at)]))
  const document = JSON.stringify({ openapi: '3.1.0', info: { title: 'Orders', version: '1' }, paths })
  const server = createServer(({ url }, response) =>
    response.setHeader('content-type', 'application/json').end(url === '/openapi.json' ? document : '{"id":7}'),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { url: `http://127.0.0.1:${server.address().port}`, close: () => server.close().closeAllConnections() }
}

/** At size 1, it has 1,000 entities, 10 servers with 10 tools each, and an API with 20 operations. */
export const startStage = async (program, size, ending) => {
  const [server, guard, agent, api] = [
    await httpWorkshop(),
    await startLedger(),
    await startAgent(),
    await startApi(20 * size),
  ]
  for (const one of [server, guard, agent, api]) ending.defer(one.close)
  guard.answer = () => ({ content: [], structuredContent: { allow: true } })
  const home = ending.use(mkdtempDisposableSync(join(tmpdir(), 'rollcall-bench-sweep-'))).path
  const keyFile = join(home, 'cluster.key')
  await createClusterKey(keyFile)
  const settings = [...SETTINGS, `mesh.cluster_key_file=${keyFile}`, `alerts.webhook_url=${api.url}/alerts`]
  const startNode = async (name) => {
    const started = await new NodeProcess({ name, dataDir: join(home, name), settings, join: [], program }).start()
    ending.defer(() => started.kill())
    return started
  }
  const dataDir = join(home, 'first')
  const servers = []
  await writeStore(dataDir, activeRows(1_000 * size, (await loadNodeKey(dataDir)).nodeId, servers))
  const node = await startNode('first')
  const variables = {
    PATH: process.env.PATH,
    HOME: home,
    ROLLCALL_REGISTRY_URL: node.url,
    ROLLCALL_NODE_DATA_DIR: node.dataDir,
    ROLLCALL_MESH_CLUSTER_KEY_FILE: keyFile,
  }
  /** Resolves with the output and the CPU time of a command. One that has no end is stopped at its first output. */
  const run = async (line, more = {}, isEndless = false) => {
    const args = [...WITH_CPU_TIME, program, ...line.split(' ')]
    const options = { env: { ...variables, ...more }, cwd: home, timeout: 60_000, maxBuffer: Number.POSITIVE_INFINITY }
    const running = promisify(execFile)(process.execPath, args, options)
    if (isEndless) running.child.stdout.once('data', () => running.child.kill())
    const { stdout, stderr } = await running
    return { output: stdout.trim(), ms: Number(stderr.trim().split('\n').at(-1)) }
  }
  await until(30_000, 'the team', () => run('team create bench'))
  const token = (await run('team token bench --scope search,register,call,mint -q')).output
  const admin = (await run('token mint --cluster --scope admin,search,register,call -q')).output
  const names = ['guarded', ...Array.from({ length: 10 * size - 1 }, (_, at) => `shop-${at}`)]
  const services = [
    ...names.map((name) => ({ name, url: server.url })),
    { name: 'guard', url: guard.url },
    { name: 'translator', url: agent.url },
    { name: 'orders', url: api.url, openapi: `${api.url}/openapi.json`, callable: ['get_*'] },
  ].map((service) => ({ callable: true, interval: '1h', ...service }))
  writeFileSync(join(home, 'services.json'), JSON.stringify({ services }))
  const watcher = spawn(process.execPath, [program, 'run', '--file', 'services.json', '--watcher', 'desk'], {
    env: { ...variables, ROLLCALL_TOKEN: token },
    cwd: home,
    stdio: 'ignore',
  })
  killWithThisProcess(watcher)
  ending.defer(() => void watcher.kill('SIGKILL'))
  const client = new RollcallClient({ registries: [node.url], token })
  for (const { name } of services)
    await until(
      120_000,
      name,
      async () => assert.ok((await client.read(`/v1/services/bench/${name}`)).calls.callable) ?? true,
    )
  const [{ entity_id: id }] = (await client.read('/v1/watchers')).watchers
  const rules = [
    { service: 'bench/guarded', guards: ['bench/guard:get_balance'], disable: [] },
    { service: 'bench/guard', watchers: [{ id, name: '' }], disable: [] },
  ]
  await new RollcallClient({ registries: [node.url], token: admin }).applyRules({
    teams: [],
    services: rules,
    may_widen: true,
  })
  const instance = (await client.read('/v1/services/bench/shop-0')).instances[0].entity_id
  return {
    node,
    startNode,
    home,
    run,
    token,
    admin,
    instance,
    agentUrl: agent.url,
    watcherPid: watcher.pid,
    seeded: servers[0],
  }
}
