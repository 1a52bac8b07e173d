/** Both official clients find and call a tool of six public servers, whose watcher has a network namespace of its own. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { repoRoot } from '../../../scripts/repo.ts'
import { isolated } from '../../clients/support/isolated.ts'
import { npmPackage } from '../../clients/support/npm-package.ts'
import { until } from '../../e2e/support/wait.ts'
import { pypiProgram } from '../../pypi/install.ts'
import { onStage, quantile } from './stage.ts'

const fromNpm = async (name) => {
  const spec = `@modelcontextprotocol/server-${name}@2026.8.31`
  assert.equal((await npmPackage(spec)).missing, undefined)
  return join(repoRoot, 'node_modules/.cache', spec.replace('/', '-'), `node_modules/.bin/mcp-server-${name}`)
}

const fromPypi = async (environment, name = environment) => {
  const { program, missing } = await pypiProgram(environment, name)
  return program ?? assert.fail(missing)
}

const PYTHON = `
import asyncio, json, sys
import httpx
from mcp import ClientSession
from mcp.client.streamable_http import streamable_http_client

async def main(url, token, tasks):
    http = httpx.AsyncClient(headers={"Authorization": f"Bearer {token}"}, timeout=60, trust_env=False)
    async with streamable_http_client(url, http_client=http) as (read, write, _), ClientSession(read, write) as session:
        await session.initialize()
        for query, tool, arguments, expected in json.loads(tasks):
            found = await session.call_tool("find_tools", {"query": query})
            assert tool in [hit["id"] for hit in json.loads(found.content[0].text)["tools"]], found
            result = await session.call_tool("call_tool", {"id": tool, "arguments": arguments})
            assert not result.isError and expected in result.content[0].text, result
            print(tool)

asyncio.run(main(*sys.argv[1:]))`

const tasksIn = (folder, client) => [
  ['read a text file', 'bench/filesystem:read_text_file', { path: join(folder, 'note') }, 'high water'],
  ['show the knowledge graph', 'bench/memory:read_graph', {}, 'entities'],
  [
    'think through a problem step by step',
    'bench/thinking:sequentialthinking',
    { thought: 'First', thoughtNumber: 1, totalThoughts: 1, nextThoughtNeeded: false },
    'thoughtNumber',
  ],
  ['what time is it in Oslo', 'bench/time:get_current_time', { timezone: 'Europe/Oslo' }, 'Oslo'],
  ['add two numbers', 'bench/everything:get-sum', { a: 40, b: 2 }, '42'],
  ['create an Excel workbook', 'bench/excel:create_workbook', { path: `${client}.xlsx` }, client],
]

export const publicServers = () =>
  onStage(2, [], async ({ desk, urls, env, mint, watcherArgs, caller }) => {
    const notes = desk.path('notes')
    mkdirSync(notes)
    writeFileSync(join(notes, 'note'), 'high water')
    const watcher = watcherArgs('laptop', [
      { name: 'filesystem', command: await fromNpm('filesystem'), args: [notes] },
      { name: 'memory', command: await fromNpm('memory'), env: { MEMORY_FILE_PATH: desk.path('memory') } },
      { name: 'thinking', command: await fromNpm('sequential-thinking') },
      { name: 'time', command: await fromPypi('mcp-server-time') },
      { name: 'everything', url: 'http://127.0.0.1:3001/mcp' },
      { name: 'excel', url: 'http://127.0.0.1:8017/mcp' },
    ])
    const overHttp = [await fromNpm('everything'), await fromPypi('excel-mcp-server')]
    const script = 'cd; "$0" streamableHttp & "$1" streamable-http & shift; exec "$@"'
    const inside = await isolated(['sh', '-c', script, ...overHttp, process.execPath, ...watcher], {
      file: desk.path('way-out'),
      port: Number(new URL(urls[0]).port),
      env: { ...env, ROLLCALL_REGISTRY_URL: urls[0], FASTMCP_CHECK_FOR_UPDATES: 'off' },
    })
    let output = ''
    for (const stream of [inside.stdout, inside.stderr]) stream.on('data', (text) => (output += text))
    try {
      const model = await caller(urls[1], await mint())
      const [tasks, sizes] = [tasksIn(notes, 'typescript'), []]
      for (const [, id] of tasks)
        await until(
          90_000,
          id,
          async () =>
            (await model.use('describe_tool', { id })).structuredContent?.service_state === 'healthy' ||
            assert.fail(output),
        )
      for (const [query, id, values, expected] of tasks) {
        const found = await model.use('find_tools', { query })
        assert.ok(
          JSON.parse(found.content[0].text).tools.some((hit) => hit.id === id && hit.callable),
          found.content[0].text,
        )
        sizes.push(Buffer.byteLength(JSON.stringify(found)))
        const { isError, content } = await model.call(id, values)
        assert.ok(!isError && content[0].text.includes(expected), content[0].text)
      }
      const args = ['-c', PYTHON, `${urls[1]}/mcp`, await mint(), JSON.stringify(tasksIn(notes, 'python'))]
      const { stdout } = await promisify(execFile)(await fromPypi('mcp-1', 'python'), args)
      return [
        { what: 'found and called by the client for TypeScript', value: sizes.length, unit: 'servers' },
        { what: '… for Python', value: stdout.trim().split('\n').length, unit: 'servers' },
        {
          what: 'answer of find_tools, p50',
          value: quantile(sizes, 0.5),
          unit: 'bytes',
          goal: { is: 'at most', value: 1_500 },
        },
        { what: '… largest', value: quantile(sizes, 1), unit: 'bytes' },
      ]
    } finally {
      inside.kill('SIGKILL')
    }
  })
