/** Strict readers of JSON accept a list whose texts were cut. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { type TestContext, test } from 'node:test'
import { startViews } from '../../packages/node/discovery/test/harness.ts'
import { pypiProgram } from '../pypi/install.ts'

const SUMMARY = `${'a'.repeat(99)}🙂`

const listOfServers = async (t: TestContext): Promise<string> => {
  const { add, url } = await startViews(t)
  add(1, { summary: `${SUMMARY} and more`, tags: ['mcp'] })
  return (await fetch(`${url}/v0.1/servers`)).text()
}

test('jq reads a description that ends with an emoji', async (t) => {
  if (spawnSync('jq', ['--version']).status !== 0) return t.skip('jq is not installed')
  const input = await listOfServers(t)
  assert.equal(execFileSync('jq', ['-j', '.servers[0].server.description'], { input, encoding: 'utf8' }), SUMMARY)
})

test('pydantic reads a description that ends with an emoji', async (t) => {
  const python = await pypiProgram('pydantic')
  if ('missing' in python) return t.skip(python.missing)
  const program = `import sys, pydantic
servers = pydantic.TypeAdapter(dict).validate_json(sys.stdin.buffer.read())["servers"]
sys.stdout.buffer.write(servers[0]["server"]["description"].encode())`
  const input = await listOfServers(t)
  assert.equal(execFileSync(python.program, ['-c', program], { input, encoding: 'utf8' }), SUMMARY)
})
