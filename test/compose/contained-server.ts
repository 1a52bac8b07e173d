/** Follows "Run a local server in a container" of docs/offer.md, with a server that reads any file and never ends by itself. */
import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { load } from 'js-yaml'
import { accountAt } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { plainClient } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atDesk } from '../../packages/command/cli/test/command.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { engineOf } from './labels.ts'
import { BASE_IMAGE } from './replicas.ts'
import { until } from './view.ts'

const SERVER = `setInterval(() => {}, 1000)
const read = (path) => { try { return fs.readFileSync(path, 'utf8') } catch ({ code }) { return code } }
readline.createInterface(process.stdin).on('line', (line) => {
  const { id, method, params } = JSON.parse(line)
  const result = {
    initialize: { protocolVersion: '2025-11-25', capabilities: { tools: {} }, serverInfo: { name: 'notes', version: '1' } },
    'tools/list': { tools: [{ name: 'read', inputSchema: { type: 'object' } }] },
  }[method] ?? { content: [{ type: 'text', text: read(params?.arguments?.path) }] }
  if (id !== undefined) console.log(JSON.stringify({ jsonrpc: '2.0', id, result }))
})`

const entryOfGuide = (folder, label) => {
  const guide = readFileSync(new URL('../../docs/offer.md', import.meta.url), 'utf8')
  const [, yaml] = /### Run a local server in a container.*?```yaml(.*?)```/s.exec(guide)
  const [entry] = load(yaml.replace('/srv/notes', folder)).services
  const image = ['--label', label, '--network=none', '--entrypoint=node', BASE_IMAGE, '-e', SERVER]
  return { ...entry, args: [...entry.args.slice(0, -1), ...image], env: { NOTES_TOKEN: `\${caller.secret}` } }
}

export const checkContainedServer = (docker, project) =>
  atDesk(async (desk) => {
    const [cluster, label] = [new LocalCluster(), `contained=${project}`]
    const containers = async () =>
      (await docker(['ps', '-aq', '--filter', `label=${label}`])).split('\n').filter(Boolean)
    const left = (count) =>
      until(60_000, async () => (await containers()).length === count || `expected ${count} containers`)
    try {
      const { url } = await cluster.start('a', ['limits.reads_per_address_per_minute=0'])
      const token = await (await cluster.team('payments'))('--note notes')
      mkdirSync(desk.path('notes'))
      writeFileSync(desk.path('notes', 'tides'), 'high water')
      writeFileSync(desk.path('notes.json'), JSON.stringify({ services: [entryOfGuide(desk.path('notes'), label)] }))
      const words = ['run', '--start', '--file', desk.path('notes.json'), '--key', desk.path('key'), '--registry', url]
      const watcher = desk.start(words, { DOCKER_HOST: await engineOf(docker), ROLLCALL_TOKEN: token })
      const owner = accountAt(url, token)
      await until(
        60_000,
        async () => (await owner.begin('notes', { key: 'key-of-olga' })).state === 'connected' || watcher.stderr,
      )
      await until(
        60_000,
        async () => (await owner.ask('GET', '/v1/tools/definition?id=notes:read')).callable || watcher.stderr,
      )
      const [first, second] = [0, 1].map(() => plainClient(`${url}/mcp/payments/notes`, token))
      await Promise.all([first.begin(), second.begin()])
      const login = desk.path(
        'key.logins',
        readdirSync(desk.path('key.logins'), { recursive: true }).find((one) => one.endsWith('.json')),
      )
      assert.match(readFileSync(login, 'utf8'), /key-of-olga/)
      assert.equal(await first.call('read', { path: login }), 'ENOENT')
      assert.equal(await first.call('read', { path: '/notes/tides' }), 'high water')
      await left(2)
      await first.send(undefined, {}, 'DELETE')
      await left(1)
      watcher.kill('SIGKILL')
      await left(0)
    } finally {
      await cluster.clear()
      for (const id of await containers()) await docker(['rm', '-f', id])
    }
  })
