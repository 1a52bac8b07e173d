import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Entity } from '../src/app/api.ts'
import { callsOf, toolsOf, usesOf } from '../src/app/commands.ts'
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

test('a command names a service by its id unless its title is a plain word that reaches it', () => {
  const service = { service_id: 'zns:service:1', holds_name: true, contested: false, protocols: ['mcp'] }
  const callOf = (title: string, change: object = {}, tool = 'high_water'): string | undefined => {
    const example = { name: tool, inputSchema: { properties: { port: {}, days: {} }, required: ['port'] } }
    return callsOf({ ...service, name: title, title, ...change }, example, ORIGIN)[0]?.text
  }
  assert.equal(callOf('tides'), `rollcall call tides high_water --data '{"port":…}' --registry ${ORIGIN}`)
  assert.match(callOf('harbor/tides', { name: 'tides', holds_name: false }) ?? '', /^rollcall call harbor\/tides /)
  assert.match(callOf('tides', { contested: true }) ?? '', /^rollcall call INSTANCE_ID /)
  assert.match(callOf('tides', { holds_name: false }) ?? '', /^rollcall call zns:service:1 /)
  for (const odd of ['a b', '$(a)', '--help', 'a\n'])
    assert.match(callOf(odd, {}, odd) ?? '', /^rollcall call zns:service:1 TOOL /)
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
