/** JSON with too many levels is refused with the limit, and not as invalid. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company } from './support/company.ts'

const { cluster, b, support, callable, server, watch } = await company()
await watch([{ name: 'ledger', url: (await server({ hasSessions: false })).url, callable: true }])
await callable('ledger:echo')

const headers = {
  authorization: `Bearer ${support}`,
  accept: 'application/json, text/event-stream',
  'content-type': 'application/json',
}
const post = async (path, body) => (await fetch(b.url + path, { method: 'POST', headers, body })).text()
const call = (name, values) =>
  `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"${name}","arguments":${values}}}`

const list = await post('/mcp?tools=payments/ledger:echo', '{"jsonrpc":"2.0","id":1,"method":"tools/list"}')
const [, selected] = /"name":"([^"]*echo)"/.exec(list)

const ENTRANCES = {
  '/mcp': (values) => post('/mcp', call('call_tool', `{"id":"ledger:echo","arguments":${values}}`)),
  '/mcp, in a text': (values) =>
    post('/mcp', call('call_tool', JSON.stringify({ id: 'ledger:echo', arguments: values }))),
  'a selection': (values) => post('/mcp?tools=payments/ledger', call(selected, values)),
  'the API': (values) => post('/v1/calls', `{"id":"ledger:echo","arguments":${values}}`),
  'the command': async (values) => {
    const { stdout, stderr } = await cluster.command(`call ledger:echo --data ${values}`, { ROLLCALL_TOKEN: support })
    return stdout + stderr
  },
}

for (const [name, send] of Object.entries(ENTRANCES))
  test(name, async () => {
    const nested = (levels) => `{"text":"hello","tree":${'['.repeat(levels)}${']'.repeat(levels)}}`
    assert.match(await send(nested(400)), /hello/)
    for (const levels of [600, 50_000]) assert.match(await send(nested(levels)), /more than 500 levels of nesting/)
  })
