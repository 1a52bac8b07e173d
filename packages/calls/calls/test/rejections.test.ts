import assert from 'node:assert/strict'
import { test } from 'node:test'
import { classifyInboundRequest } from '@modelcontextprotocol/server'
import { HANDSHAKE_VERSION, MCP_META, mcpMessage, STATELESS_VERSION } from '@rollcall/protocol'
import { isUsualRequest } from '../src/mcp/rejections.ts'

const METAS = [
  ...[undefined, null, [], 'text', {}, { 'claudecode/toolUseId': 'a' }],
  ...[1, 'a', 1.5, null, {}].map((progressToken) => ({ progressToken })),
  ...['protocolVersion', 'related-task'].map((name) => ({ [MCP_META + name]: 7 })),
]
const CHOICES = {
  jsonrpc: ['2.0', '1.0', undefined],
  id: [1, 'a', 1.5, 2 ** 60, null, undefined],
  method: ['tools/call', 'initialize', 7, undefined],
  params: [undefined, null, [], ...METAS.map((_meta) => ({ _meta }))],
  result: [undefined, {}],
}

test('a request passes without the library only if that would accept it as one with a handshake', () => {
  const bodies = Object.entries(CHOICES).reduce(
    (all, [name, values]) => all.flatMap((body) => values.map((value) => ({ ...body, [name]: value }))),
    [{}],
  )
  let usual = 0
  for (const message of bodies.map((body) => mcpMessage(JSON.stringify(body))))
    for (const version of [undefined, HANDSHAKE_VERSION, STATELESS_VERSION, '2999-01-01']) {
      if (!isUsualRequest(message, version)) continue
      const route = classifyInboundRequest({ httpMethod: 'POST', body: message.value, protocolVersionHeader: version })
      assert.equal(route.kind, 'legacy', `${message.text} with ${version}`)
      usual++
    }
  assert.equal(usual, 40)
})
