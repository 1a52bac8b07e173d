/** Watchers as processes, with the commands and the file of docs/fleet.md. */
import assert from 'node:assert/strict'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type Entity, RollcallClient } from '@rollcall/client'
import { Desk } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { freePort } from './support/free-port.ts'
import { ManyServers } from './support/many-servers.ts'
import { Cluster } from './support/node-process.ts'
import { until } from './support/wait.ts'

const cluster = await Cluster.start(1)
const servers = await new ManyServers().start()
const client = new RollcallClient({ registries: [cluster.node(0).url] })
const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-fleet-')), [])
desk.environment.ROLLCALL_REGISTRY_URL = cluster.node(0).url
after(() => Promise.all([desk.clear(), cluster.stop(), servers.stop()]))

const page = readFileSync(join(repoRoot, 'docs/fleet.md'), 'utf8')
/** Returns the arguments of a command of the page, with its files on the desk. */
const documented = (line: string): string[] => {
  assert.ok(page.includes(`rollcall ${line}`), line)
  return line.split(' ').map((word) => (word.includes('.') ? desk.path(word.replace('.vscode/', '')) : word))
}

const save = (name: string, text: string): void => {
  writeFileSync(desk.path('new'), text)
  renameSync(desk.path('new'), desk.path(name))
}

const shown = async (name: string, watcher: string, is: (entity: Entity) => boolean, at = client): Promise<Entity> => {
  const found = await until(60_000, `${name} of ${watcher}: ${is}`, async () => {
    const { results } = await at.search({ name, status: 'any' })
    const hit = results.find(({ observed_by }) => observed_by === watcher)
    const entity = hit && (await at.get(hit.entity_id))
    return entity !== undefined && is(entity) && entity
  })
  return found.value
}
const isActive = ({ status }: Entity): boolean => status === 'active'
const hasFailed = (entity: Entity): boolean => !isActive(entity) && JSON.stringify(entity).includes('check_failed')
const counted = (count: number, status: 'active' | 'any', labels = ['env:prod']) =>
  until(60_000, `${count} ${status}`, async () => (await client.search({ labels, status })).total_found === count)

test('two watchers list a file, follow it and its servers, and remove only their own entries', async () => {
  const example = (/^```yaml\n(.*?)^```/ms.exec(page)?.[1] ?? '')
    .replace('http://127.0.0.1:5001/mcp', `${servers.url}/mcp/tides`)
    .replace('http://127.0.0.1:5002', `${servers.url}/shop`)
    .replace('defaults:\n', 'defaults:\n  interval: 500ms\n  refresh: 2s\n')
  const line = (name: string, rest: string): string => `  - { name: ${name}, ${rest} }\n`
  const hidden = `/${'hush'.repeat(50)}`
  const agent = line('agent', `url: "${servers.url}/a2a/one"`)
  const bad =
    line('hangs', `url: "${servers.url}/hang/"`) +
    line('dead', `url: "${servers.url}/x", connect: "${servers.url}${hidden}"`)
  servers.failing.add(hidden)
  save('services.yaml', example + bad + agent)
  const east = desk.start(documented('run --file services.yaml --watcher east'), { TIDES_TOKEN: 'made-up' })
  const tides = await shown('tides', 'east', isActive)
  assert.deepEqual([tides.tools_count, servers.logins.get('/mcp/tides')], [10, 'Bearer made-up'])
  assert.equal((await shown('shop', 'east', isActive)).version, '1.10')
  assert.equal((await shown('agent', 'east', isActive)).tools_count, 10)
  const dead = JSON.stringify(await shown('dead', 'east', hasFailed))
  assert.deepEqual([/500/.test(dead), /hush/.test(dead)], [true, false], dead)

  servers.description = 'Returns the height of the water'
  await shown('tides', 'east', ({ tools_hash }) => tools_hash !== tides.tools_hash)
  servers.failing.add('/mcp/tides')
  assert.equal((await shown('tides', 'east', hasFailed)).tools_count, 10)
  servers.failing.delete('/mcp/tides')
  await shown('tides', 'east', isActive)

  save('services.yaml', `${example}  - name: [\n`)
  await east.printed(/services\.yaml:\d+:\d+: .*nothing was changed/)
  // More than one session carries.
  const many = Array.from({ length: 260 }, (_, at) => line(`local-${at}`, 'transport: stdio, interval: 1h')).join('')
  save('services.yaml', example.replace('    version: 1.10\n', '') + agent + many)
  await counted(263, 'active')
  await counted(263, 'any')
  await shown('shop', 'east', ({ version }) => version !== '1.10')

  east.kill('SIGTERM')
  assert.equal((await east.ended).code, 0)
  await counted(0, 'active')
  save('services.yaml', example + agent)
  const west = desk.start(['run', '--file', desk.path('services.yaml'), '--watcher', 'west'])
  const twin = await shown('agent', 'west', isActive)
  desk.start(documented('run --file services.yaml --watcher east'))
  await counted(6, 'any')
  assert.equal((await shown('tides', 'east', isActive)).entity_id, tides.entity_id)
  assert.notEqual((await shown('agent', 'east', isActive)).entity_id, twin.entity_id)

  const routes = async (): Promise<number> => {
    const answer = await fetch(`${cluster.node(0).url}/v1/health/service/agent?passing`)
    return ((await answer.json()) as unknown[]).length
  }
  await until(60_000, 'one route for both watchers', async () => (await routes()) === 1)
  west.kill('SIGTERM')
  await shown('agent', 'west', (entity) => !isActive(entity))
  assert.equal(await routes(), 1)
})

test('dev --import lists the servers of an editor with their tools, and writes no secret', async () => {
  const server = { url: `${servers.url}/mcp/editor`, headers: { Authorization: 'Bearer hush' } }
  save('mcp.json', JSON.stringify({ servers: { editor: server } }))
  const [http, mesh] = [await freePort(), await freePort()]
  const flags = ['--nodes', '1', '--data', desk.path('dev'), '--http-port', `${http}`, '--mesh-port', `${mesh}`]
  const dev = desk.start([...documented('dev --import .vscode/mcp.json'), ...flags])
  try {
    const entity = await shown(
      'editor',
      'dev',
      isActive,
      new RollcallClient({ registries: [`http://127.0.0.1:${http}`] }),
    )
    assert.deepEqual([entity.tools_count, servers.logins.get('/mcp/editor')], [10, 'Bearer hush'])
    assert.doesNotMatch(readFileSync(desk.path('dev', 'imported.yaml'), 'utf8'), /hush/)
    await dev.printed(/the entries for the editor: add --start/, 60_000)
  } finally {
    dev.kill('SIGTERM')
    await dev.ended
  }
})
