/** Pydantic AI and Strands get a selection from one address. Each runs with a scripted model, and can reach only the node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { company } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { pypiProgram } from '../pypi/install.ts'
import { documented } from './support/documented.ts'
import { isolated } from './support/isolated.ts'
import { threeServers } from './support/three-servers.ts'

const pythons = await Promise.all(['pydantic-ai', 'strands'].map((name) => pypiProgram(name)))
const { cluster, b, support, watch, callable, atEnd } = await company()
const { services, selection, five, results, breakTwo, close } = await threeServers('payments')
atEnd(close)
await watch(services)
await Promise.all(['ledger:get_balance', 'desk:get_user', 'wiki:search'].map((id) => callable(id)))

const url = `${b.url}/mcp?tools=${selection}`
const example = await documented('docs/mcp.md', 'MCPToolset', {
  'http://127.0.0.1:8081/mcp?tools=payments/ledger,support/desk:get_*': url,
  '"openai:gpt-5"': 'model',
})
const FRAMEWORKS = [
  { ...pythons[0], file: 'pydantic_tools.py', argument: example },
  { ...pythons[1], file: 'strands_tools.py', argument: url },
]
const QUIET = { OTEL_SDK_DISABLED: 'true', FASTMCP_CHECK_FOR_UPDATES: 'off' }
let runs = 0

/** Returns the tools that the model was offered, and the results of its calls. */
const run = async (t, { program, missing, file, argument }, script) => {
  assert.ok(program, missing)
  const child = await isolated([program, join(import.meta.dirname, 'frameworks', file), argument, ...script], {
    file: join(cluster.folder, `way-${runs++}`),
    port: Number(new URL(b.url).port),
    env: { ...QUIET, PATH: process.env.PATH, HOME: cluster.folder, ROLLCALL_TOKEN: support },
  })
  t.after(() => child.kill('SIGKILL'))
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
  assert.equal(code, 0, `${file}: ${stderr}`)
  return JSON.parse(stdout.trim().split('\n').at(-1))
}
const runBoth = (t, script) => Promise.all(FRAMEWORKS.map((framework) => run(t, framework, script)))

test('R17: each framework gets exactly five tools of three servers, and runs them', async (t) => {
  for (const seen of await runBoth(t, five)) assert.deepEqual(seen, { tools: five, results })
})

test('R17: with one server dead and one hanging, each framework starts, and the other tools run', async (t) => {
  breakTwo()
  for (const seen of await runBoth(t, [five[0], five[2], five[3]])) {
    assert.deepEqual(seen.tools, five)
    const [dead, ...others] = seen.results
    assert.match(dead, /agent_offline/)
    assert.deepEqual(others, results.slice(2, 4))
  }
})
