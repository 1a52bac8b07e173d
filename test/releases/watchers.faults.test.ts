/** Each form of `rollcall run` of a release is replaced in place by that of this checkout. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { atBuiltDesk, Running } from '../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { Cluster, killWithThisProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { mockEngine } from '../watcher/support/mock-engine.ts'
import { buildRelease, builtRelease } from './build-release.ts'

const LOCAL = `
  import { McpServer } from '@modelcontextprotocol/server'
  import { serveStdio } from '@modelcontextprotocol/server/stdio'
  serveStdio(() => new McpServer({ name: 'local', version: '1' }))`

test('a fleet and single runs of the release keep their ids, records and history, and nothing is listed twice', (t) =>
  atBuiltDesk(async (desk) => {
    const [release, cluster, servers, engine] = await Promise.all([
      builtRelease(),
      Cluster.start(1),
      new ManyServers().start(),
      mockEngine(desk.path('engine.sock')),
    ])
    t.after(() => Promise.all([cluster.stop(), servers.stop(), engine.close()]))
    const client = new RollcallClient({ registries: [cluster.node(0).url] })
    Object.assign(desk.environment, { ROLLCALL_REGISTRY_URL: cluster.node(0).url, DOCKER_HOST: engine.host })
    const inProject = (project: string) => ({
      'com.docker.compose.project': project,
      'com.docker.compose.service': `${project}-api`,
      'com.docker.compose.container-number': '1',
      'rollcall.url': `${servers.url}/mcp/${project}`,
      'rollcall.labels.env': 'prod',
    })
    engine.run({ one: inProject('shop'), two: { 'rollcall.url': `${servers.url}/two`, 'rollcall.name': 'Second' } })
    writeFileSync(
      desk.path('services.yaml'),
      `services:
  - { name: Tides, url: "${servers.url}/mcp/tides", tags: [sea] }
  - { name: pilot, id: east, url: "${servers.url}/a2a/pilot", summary: Mine. }
  - { name: shop, url: "${servers.url}/shop", check: /health, version: 1.10 }
  - { name: editor, transport: stdio, tools: [{ name: edit }] }
`,
    )
    const fleetKey = ['--key', desk.path('fleet.json')]
    const commands = [
      ['--file', desk.path('services.yaml'), ...fleetKey],
      ['--docker', ...fleetKey],
      ['--url', `${servers.url}/mcp/bare`],
      ['--name', 'named', '--url', `${servers.url}/mcp/named`, '--summary', 'Mine.', '--key', desk.path('named.json')],
      ['--url', `${servers.url.replace('http://127.0.0.1', '0.0.0.0')}/mcp/spelled?version=1`],
      ['--url', `${servers.url}/web`, '--check', '/health', '--key', desk.path('unnamed.json')],
      ['--name', 'unread', '--url', `${servers.url}/mcp/unread`, '--no-detect', '--key', desk.path('unread.json')],
      ['--stdio', '--', process.execPath, '--input-type=module', '--eval', LOCAL],
    ].map((args) => ['run', ...args])

    const listed = async (runs: readonly Running[]) => {
      const { value } = await until(60_000, 'twelve entries with their tools', async () => {
        const { results } = await client.search({ status: 'any', limit: 100 })
        const isDone = results.length >= 12 && results.every(({ status }) => status === 'active')
        return isDone && results.filter(({ tools_count }) => tools_count).length === 7 && results
      })
      for (const run of runs) run.kill('SIGTERM')
      for (const { ended } of runs) assert.equal((await ended).code, 0)
      const entities = await Promise.all(
        value.map(({ entity_id: id }) => client.read(`/v1/entities/${id}?field_times=true`)),
      )
      // An update would show in the times, and a new registration would start a new history.
      return entities
        .map(({ entity_id: id, name, registered_at: registered, field_times: all }) => {
          const { watcher_proof: _, verdict: __, ...times } = all
          return JSON.stringify([id, name, registered, times])
        })
        .sort()
    }
    const before = await listed(
      commands.map((args) => {
        const child = spawn(process.execPath, [release, ...args], { env: desk.environment, cwd: repoRoot })
        killWithThisProcess(child)
        return new Running(child)
      }),
    )
    assert.deepEqual(await listed(commands.map((args) => desk.start(args))), before)
  }))

test('a key that 0.5.0 has published leaves the record, its id stays, and doctor names it until it is replaced', (t) =>
  atBuiltDesk(async (desk) => {
    // No later release publishes such a key, but the records keep it.
    const built = buildRelease('0d8a0598', desk.path('release'))
    const [release, cluster, servers] = await Promise.all([built, Cluster.start(1), new ManyServers().start()])
    t.after(() => Promise.all([cluster.stop(), servers.stop()]))
    const client = new RollcallClient({ registries: [cluster.node(0).url] })
    Object.assign(desk.environment, { ROLLCALL_REGISTRY_URL: cluster.node(0).url, KEY: 'made-up-key-1' })
    const url = `${servers.url}/mcp/tides`
    writeFileSync(desk.path('services.json'), JSON.stringify({ services: { tides: `${url}?api_key=\${KEY}` } }))
    const fleet = ['run', '--file', desk.path('services.json'), '--key', desk.path('fleet.json')]
    const commands = [fleet, ['run', '--url', `${url}?api_key=made-up-key-1`]]
    const idsWith = async (runs: readonly Running[], listed: string) => {
      const { value } = await until(60_000, listed, async () => {
        const { results } = await client.search({ status: 'active' })
        return results.length === runs.length && results.every(({ entity_url: one }) => one === listed) && results
      })
      for (const run of runs) run.kill('SIGTERM')
      await Promise.all(runs.map(({ ended }) => ended))
      return value.map(({ entity_id: id }) => id).sort()
    }
    const doctor = async (...words: string[]) => (await desk.call(['doctor', ...words])).stdout
    const old = commands.map((args) => spawn(process.execPath, [release, ...args], { env: desk.environment }))
    for (const child of old) killWithThisProcess(child)
    const ids = await idsWith(
      old.map((child) => new Running(child)),
      `${url}?api_key=made-up-key-1`,
    )
    const report = await doctor()
    assert.match(report, /fail +secrets +a key was published: .*tides \(the parameter api_key of entity_url\)/)
    assert.doesNotMatch(report + (await doctor('tides')), /made-up/)

    assert.deepEqual(
      await idsWith(
        commands.map((args) => desk.start(args)),
        url,
      ),
      ids,
    )
    const restarted = desk.start(fleet)
    await restarted.printed(/tides: its key was published/)
    restarted.kill('SIGTERM')
    await restarted.ended
    for (const id of ids) assert.match(await doctor(id), /fail +secrets .*an earlier URL, whose key is still in use/)
    desk.start(fleet, { KEY: 'made-up-key-2' })
    await until(60_000, 'the new key', async () => !/secrets/.test(await doctor('tides')))
  }))
