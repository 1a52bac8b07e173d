import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Entity } from '../src/app/api.ts'
import { toolsOf, usesOf } from '../src/app/commands.ts'
import { entity } from './support/entity.ts'

const ORIGIN = 'http://node:8081'
const labelsOf = (...protocols: string[]): readonly string[] =>
  usesOf(entity({}), ORIGIN, protocols).map(({ label }) => label)

test('the first way to use an agent depends on the protocol that it speaks', () => {
  assert.deepEqual(labelsOf(), ['Request', 'Record as JSON'])
  assert.deepEqual(labelsOf('api'), ['Request', 'Record as JSON'])
  assert.deepEqual(labelsOf('a2a'), ['A2A client for JavaScript', 'Record as JSON'])
  assert.deepEqual(labelsOf('mcp', 'a2a'), ['Claude Code', 'A2A client for JavaScript', 'Record as JSON'])
})

test('only a node that answers at /mcp offers itself as an MCP server', () => {
  const textsOf = (hasMcp: boolean) => toolsOf(ORIGIN, hasMcp).map(({ text }) => text)
  assert.equal(textsOf(true)[0], `claude mcp add --transport http rollcall ${ORIGIN}/mcp`)
  assert.ok(!textsOf(false).join().includes('mcp'))
})

test('an MCP server is added under its name and at its endpoint', () => {
  const [add] = usesOf(entity({ name: 'Flight search!', service_endpoint: 'https://flights.example/mcp' }), ORIGIN, [
    'mcp',
  ])
  assert.equal(add?.text, 'claude mcp add --transport http flight-search https://flights.example/mcp')
})

test('names and addresses of strangers stay one word in a shell', () => {
  const addOf = (change: Partial<Entity>): string | undefined => usesOf(entity(change), ORIGIN, ['mcp'])[0]?.text
  const add = 'claude mcp add --transport http'
  assert.equal(addOf({ name: '$(reboot); --help' }), `${add} reboot-help http://agent:5000/`)
  assert.equal(addOf({ name: '§' }), `${add} agent http://agent:5000/`)
  assert.equal(
    addOf({ entity_url: "http://agent/$(reboot)`a`;'b'?c&d!\ne" }),
    `${add} a "http://agent/%24(reboot)%60a%60;%27b%27?c&d%21e"`,
  )
  assert.equal(addOf({ entity_url: 'javascript:alert(1)' }), `curl ${ORIGIN}/v1/entities/zns:1`)
})

test('curl sends one request to an address with braces or brackets', () => {
  for (const query of ['{a,b}', '[1-3]']) {
    const [request] = usesOf(entity({ entity_url: `http://agent/?q=${query}` }), ORIGIN, [])
    assert.equal(request?.text, `curl --globoff "http://agent/?q=${query}"`)
  }
})
