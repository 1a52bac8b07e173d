import assert from 'node:assert/strict'
import { test } from 'node:test'
import { agentOf, endpointsOf, forEditors } from '../src/agents/agent.ts'

test('messages go to the instance that the watcher observes, whatever host its card names', () => {
  for (const [url, address, listed, ...expected] of [
    ['http://localhost:9999/', 'http://10.0.0.5:8000', undefined, 'http://10.0.0.5:8000/'],
    ['https://agents.example/a2a/v1', 'http://10.0.0.5:8000/', undefined, 'http://10.0.0.5:8000/a2a/v1'],
    ['https://agents.example/tr/rpc', 'http://10.0.0.5:8000', 'https://agents.example/tr', 'http://10.0.0.5:8000/rpc'],
    ['http://localhost:9999/rpc', 'https://proxy.example/tr/', undefined, 'https://proxy.example/tr/rpc'],
    [
      'https://agents.example/public/clerk/rpc',
      'http://host:2/clerk',
      undefined,
      'http://host:2/clerk/public/clerk/rpc',
      'http://host:2/clerk/rpc',
    ],
    [
      'https://agents.example/public/clerk',
      'http://host:2/clerk/',
      undefined,
      'http://host:2/clerk/public/clerk',
      'http://host:2/clerk',
    ],
    ['https://agents.example/v1/clerks', 'http://host:2/clerk', undefined, 'http://host:2/clerk/v1/clerks'],
    [
      'http://localhost:9999/v1/a2a',
      'https://proxy.example/a2a',
      undefined,
      'https://proxy.example/a2a/v1/a2a',
      'https://proxy.example/a2a',
    ],
    ['http://0.0.0.0:1/tr/rpc', 'http://host:2/tr?key=k', undefined, 'http://host:2/tr/rpc?key=k'],
    ['http://host:2/rpc', 'http://host:2/tr', 'http://host:2/tr', 'http://host:2/rpc'],
    ['http://host:2/a2a/fe096781', 'http://host:2/a2a/fe096781', 'http://host:2/a2a', 'http://host:2/a2a/fe096781'],
    [undefined, 'http://host:2/tr/.well-known/agent.json', undefined, 'http://host:2/tr'],
    ['http://localhost:9999/', 'http://10.0.0.5/.well-known/agent-card.json', undefined, 'http://10.0.0.5/'],
    ['https://api.example/a2a', 'http://10.0.0.5/card.json', 'https://api.example/card.json', 'http://10.0.0.5/a2a'],
    ['https://api.example/a2a', 'https://www.example/card.json', undefined, 'https://api.example/a2a'],
  ])
    assert.deepEqual(endpointsOf({ url }, { address, listed, isTrusted: true }), expected)
  const labeled = { address: 'http://10.0.0.5/card.json', isTrusted: false }
  assert.deepEqual(endpointsOf({ url: 'http://10.0.0.6/admin' }, labeled), ['http://10.0.0.5/admin'])
})

test('the newest revision that has a binding over HTTP is chosen', () => {
  const at = (protocolBinding, protocolVersion) => ({ url: protocolBinding, protocolBinding, protocolVersion })
  const chosen = (card) => agentOf(card).via && `${agentOf(card).via.url} ${agentOf(card).via.version}`
  assert.equal(
    chosen({ supportedInterfaces: [at('GRPC', '1.0'), at('JSONRPC', '0.3'), at('HTTP+JSON', '1.0')] }),
    'HTTP+JSON 1.0',
  )
  assert.equal(
    chosen({ url: 'g', preferredTransport: 'GRPC', additionalInterfaces: [{ url: 'j', transport: 'JSONRPC' }] }),
    'j 0.3',
  )
  assert.equal(chosen({ supportedInterfaces: [at('GRPC', '1.0')] }), undefined)
})

test('editors get names that models accept, each once', () => {
  const skills = [
    { name: 'Plan a trip', id: 'plan' },
    { name: 'plan' },
    { name: '翻訳' },
    { name: '校正' },
    { name: 'plan' },
  ]
  assert.deepEqual(
    forEditors(skills).map(({ name }) => name),
    ['plan_2', 'plan', 'ask', 'ask_2', 'plan_3'],
  )
})
