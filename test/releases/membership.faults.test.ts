/** Tests that the nodes of the first release, which have no certificates, form one cluster again (C4). */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { CLUSTER_KEY_FILE } from '@rollcall/data'
import { loadConfig } from '@rollcall/node'
import { LevelStore } from '@rollcall/store-level'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { hasConverged, nodesOf } from '../e2e/support/cluster-view.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { NodeProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { type Fixture, get, unpack } from './fixture.ts'

type Init = Partial<ConstructorParameters<typeof NodeProcess>[0]>

/** Unpacks the three data directories. Its nodes are killed before the folder is deleted. */
const firstRelease = (t: TestContext) => {
  const nodes: NodeProcess[] = []
  t.after(async () => {
    for (const node of nodes) await node.kill()
  })
  const fixture = unpack(t, '6e4ca93')
  const start = async (name: string, init: Init = {}): Promise<NodeProcess> => {
    const node = new NodeProcess({ name, dataDir: join(fixture.folder, name), settings: [], join: [], ...init })
    nodes.push(await node.start())
    return node
  }
  /** Returns the output of a start that fails. */
  const refusal = (name: string, init?: Init): Promise<string> =>
    start(name, init).then(
      () => assert.fail(`${name} started`),
      (error: Error) => error.message,
    )
  return { ...fixture, start, refusal }
}

const converged = async (...nodes: readonly NodeProcess[]): Promise<void> => {
  for (const { name, url } of nodes) await until(60_000, `${name} converged`, () => hasConverged(url, nodes.length))
}

/** Checks that a node has the entities that the first release had. */
const assertEntities = async (url: string, answers: Fixture['answers']): Promise<void> => {
  const paths = Object.keys(answers).filter((path) => path.startsWith('/v1/entities/') && answers[path]?.status === 200)
  assert.ok(paths.length > 0)
  for (const path of paths) assert.equal((await get(url, path)).status, 200, path)
}

const rollcall = async (words: readonly string[]): Promise<string> => {
  let output = ''
  await atBuiltDesk(async (desk) => {
    const { code, stdout, stderr } = await desk.run(words)
    assert.equal(code, 0, stderr)
    output = stdout.trim()
  })
  return output
}

const printed = (text: string, pattern: RegExp): string => pattern.exec(text)?.[1] ?? assert.fail(text)

test('the volumes of its compose file come up as one cluster with the configuration files of today', async (t) => {
  const { folder, start, answers } = firstRelease(t)
  const compose = readFileSync(join(repoRoot, 'docker-compose.yml'), 'utf8')
  const hosts = ['node-a', 'node-b', 'node-c']
  const ports = new Map<string, number>()
  for (const host of hosts) ports.set(host, await freePort())
  const local = (address: string): string => `/ip4/127.0.0.1/tcp/${ports.get(address.split('/')[2] ?? '')}/ws`
  assert.match(compose, /command: \[cluster, init, \/nodes\/a, \/nodes\/b, \/nodes\/c\]/)
  await rollcall([
    'cluster',
    'init',
    ...['n1', 'n2', 'n3'].map((name) => join(folder, name)),
    '--data',
    join(folder, 'setup'),
  ])
  const nodes = await Promise.all(
    hosts.map((host, index) => {
      assert.match(compose, new RegExp(`- ${host}:/data\\s+- ./deploy/config/${host}.toml:`))
      const file = join(repoRoot, `deploy/config/${host}.toml`)
      const loaded = loadConfig({ config: file }, {})
      const { mesh } = loaded.ok ? loaded.config : assert.fail(file)
      // Only the paths and host names of the containers are replaced.
      const settings = [
        `mesh.cluster_key_file=${mesh.clusterKeyFile.replace(/^\/cluster\//, `${folder}/cluster/`)}`,
        `mesh.listen=${mesh.announce.map(local)}`,
        `mesh.announce=${mesh.announce.map(local)}`,
        `mesh.join=${mesh.join.map(local)}`,
        'http.public_url=',
        'metrics.listen=',
      ]
      return start(`n${index + 1}`, { settings, environment: { ROLLCALL_CONFIG: file } })
    }),
  )
  await converged(...nodes)
  await assertEntities(nodes[0]?.url ?? '', answers)
})

test('C4: nodes with peers stop, and the steps that they print form the cluster', async (t) => {
  const { folder, start, refusal, answers } = firstRelease(t)
  const [one, two] = await Promise.all([refusal('n1'), refusal('n2')])
  assert.equal(existsSync(join(folder, 'n1', CLUSTER_KEY_FILE)), false)
  const first = await start('n1', { settings: [printed(one, /start it once with: --set (\S+)/)] })
  const command = printed(two, /run: rollcall (cluster invite \S+ --data DIR --address HOST)/)
  const host = `127.0.0.1:${printed(first.mesh, /tcp\/(\d+)/)}`
  const invitation = await rollcall(
    command.split(' ').map((word) => ({ DIR: first.dataDir, HOST: host })[word] ?? word),
  )
  const second = await start('n2', { environment: { [printed(two, /(\w+)=INVITATION/)]: invitation } })
  await Promise.all([first.ready(), second.ready()])
  await until(30_000, 'connected', async () => (await nodesOf(first.url)).some((line) => line.connected && !line.self))
  await assertEntities(first.url, answers)
})

test('C4: the step of the manual turns the file of mesh.psk_file into the same cluster key', async (t) => {
  const { folder, start, refusal } = firstRelease(t)
  const manual = readFileSync(join(repoRoot, 'CHANGELOG.md'), 'utf8')
  const step = printed(manual, /^```sh\n(node -e .*?)^```$/ms)
  const converted = (name: string, text: string): string => {
    mkdirSync(join(folder, name))
    writeFileSync(join(folder, name, 'swarm.key'), text)
    execFileSync('sh', ['-c', step], { cwd: join(folder, name), stdio: 'pipe' })
    return `mesh.cluster_key_file=${join(folder, name, 'cluster.key')}`
  }
  const text = `/key/swarm/psk/1.0.0/\n/base16/\n${'0f'.repeat(32)}\n`
  assert.throws(() => converted('short', text.slice(0, -3)), /64 hexadecimal digits/)
  const setting = converted('unix', text)
  assert.match(await refusal('n1', { settings: ['mesh.psk_file=swarm.key'] }), /unknown setting mesh\.psk_file/)
  const first = await start('n1', { settings: [setting] })
  const saved = JSON.parse(readFileSync(join(first.dataDir, 'membership.json'), 'utf8'))
  assert.equal(saved.cluster_public_key, 'HdGgzYjrolfjBCk92mij0KKsSRk1kK5cdR8PTGtSa8U', 'the key that 0.5.0 derives')

  const signing = ['--data', first.dataDir, '--set', setting]
  const invitation = await rollcall(['cluster', 'invite', '--quiet', '--address', first.mesh, ...signing])
  const [second, guest] = await Promise.all([
    start('n2', { settings: [converted('windows', text.replaceAll('\n', '\r\n'))], join: [first.mesh] }),
    start('guest', { environment: { ROLLCALL_JOIN: invitation } }),
  ])
  const hears = async (node: NodeProcess): Promise<boolean> =>
    (await nodesOf(first.url)).some((line) => line.node_id === node.nodeId && line.connected)
  for (const node of [second, guest]) await until(30_000, `${node.name} connected`, () => hears(node))
  await rollcall(['--registry', first.url, 'cluster', 'remove', guest.nodeId, ...signing])
  await until(30_000, 'the guest is removed', async () => !(await hears(guest)))
})

test('C4: a node without peers creates a cluster, unless its settings name some', async (t) => {
  const { folder, start, refusal, answers } = firstRelease(t)
  // The start converts the store. Without the rows of its members, it is that of a single node.
  await refusal('n1')
  const store = new LevelStore({ location: join(folder, 'n1', 'store') })
  await store.open()
  for await (const [key] of store.scan('member')) {
    await store.write([{ kind: 'del', table: 'member', key }], { durable: true })
  }
  await store.close()
  const settings = [`mesh.join=/ip4/127.0.0.1/tcp/${await freePort()}/ws`]
  assert.match(await refusal('n1', { settings }), /needs an invitation/)
  const node = await start('n1')
  await node.ready()
  await assertEntities(node.url, answers)
})
