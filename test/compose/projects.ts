/** Checks the names and addresses that `rollcall run --docker` gives to containers of the real engine. */
import assert from 'node:assert/strict'
import { RollcallClient } from '@rollcall/client'
import { atDesk } from '../../packages/command/cli/test/command.ts'
import { engineOf, type LabelsInit } from './labels.ts'
import { BASE_IMAGE } from './replicas.ts'
import { until } from './view.ts'

const WAIT_MS = 60_000
/** Has one tool at /mcp, and answers 404 elsewhere. */
const MCP_SERVER = `require('http').createServer(async (request, response) => {
  if (request.url !== '/mcp' || request.method !== 'POST') return response.writeHead(404).end()
  const { id, method, params } = await require('stream/consumers').json(request)
  const result = method === 'initialize'
    ? { protocolVersion: params.protocolVersion, capabilities: { tools: {} }, serverInfo: { name: 's', version: '1' } }
    : method === 'tools/list' && { tools: [{ name: 'tides', inputSchema: { type: 'object' } }] }
  if (id === undefined) return response.writeHead(202).end()
  const answer = result ? { result } : { error: { code: -32601, message: 'unknown' } }
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
}).listen(8080)`

export const checkProjects = ({ docker, project, registry }: Omit<LabelsInit, 'image'>): Promise<void> =>
  atDesk(async (desk) => {
    const [shop, wiki] = [`${project}-shop`, `${project}-wiki`]
    const containers: string[] = []
    const start = async (project: string, service: string, labels: string[], flags: string[], command: string[]) => {
      const compose = Object.entries({ project, service, 'container-number': 1 })
      const all = [...compose.map(([key, value]) => `com.docker.compose.${key}=${value}`), ...labels]
      const args = [...all.flatMap((label) => ['-l', label]), '--no-healthcheck', '--entrypoint=', ...flags]
      containers.push((await docker(['run', '-d', ...args, BASE_IMAGE, ...command])).trim())
    }
    const idle = (project: string, service: string, labels: string[] = [], flags: string[] = []): Promise<void> => {
      const unchecked = ['rollcall.port=80', 'rollcall.protocol=http', 'rollcall.check=none']
      return start(project, service, [...unchecked, `rollcall.version=${project}`, ...labels], flags, ['sleep', '600'])
    }
    const client = new RollcallClient({ registries: [registry] })
    const named = async (name: string) =>
      (await client.search({ name, status: 'any' })).results.filter((entity) => entity.name === name)
    const shows = (name: string, ...projects: string[]): Promise<number> =>
      until(WAIT_MS, async () => {
        const seen = (await named(name)).map(({ version }) => version).sort()
        return seen.join() === projects.join() || `expected ${name} of ${projects}, got it of ${seen}`
      })
    try {
      const watcher = desk.start(['run', '--docker', '--registry', registry], { DOCKER_HOST: await engineOf(docker) })
      // The later project sorts first, so that the order of names cannot decide.
      await idle(wiki, 'web')
      await shows('web', wiki)
      await Promise.all([
        idle(shop, 'web'),
        idle(shop, 'cart'),
        idle(shop, 'api', ['rollcall.name=joined']),
        idle(wiki, 'api', ['rollcall.name=joined']),
        idle(shop, 'hosted', [], ['--network=host']),
        start(shop, 'tides', ['rollcall.enable=true'], ['--expose=8080'], ['node', '-e', MCP_SERVER]),
      ])
      await shows(`${shop}-web`, shop)
      await shows('web', wiki)
      await shows('cart', shop)
      await shows('joined', shop, wiki)
      await watcher.printed(/hosted .*: it is on the host's network.*rollcall\.url/)
      await until(WAIT_MS, async () => {
        const [hit] = await named('tides')
        const { status, entity_url: url = '', tools } = hit === undefined ? {} : await client.get(hit.entity_id)
        const seen = `${status} ${url.replace(/.*:8080/, '')} ${tools?.map(({ name }) => name)}`
        return seen === 'active /mcp tides' || `got ${seen}; ${watcher.stderr}`
      })
      watcher.kill('SIGTERM')
      assert.doesNotMatch((await watcher.ended).stdout, /deregistered/)
    } finally {
      await Promise.allSettled(containers.map((id) => docker(['rm', '-f', id])))
    }
  })
