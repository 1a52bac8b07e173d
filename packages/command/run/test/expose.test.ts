import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadConfig } from '@rollcall/node'
import { exposedUrl } from '../src/entity/expose.ts'

test('--expose takes a port, with or without a host and a path', async () => {
  for (const [expose, url] of [
    ['5000', 'http://localhost:5000/'],
    [' :5000/mcp?v=2', 'http://localhost:5000/mcp?v=2'],
    ['app:5000', 'http://app:5000/'],
    ['0.0.0.0:5000', 'http://127.0.0.1:5000/'],
    ['http://[::1]:5000/a', 'http://[::1]:5000/a'],
  ] as const)
    assert.equal(await exposedUrl({ expose }), url)
})

test('--expose and --allow name what is wrong with them', async () => {
  for (const [options, message] of [
    [{ expose: '70000' }, /not a number from 1 to 65535/],
    [{ expose: 'weather' }, /expected PORT/],
    [{ expose: 'https://app:5000' }, /without TLS/],
    [{ expose: '5000', url: 'https://agent.example' }, /omit --url/],
    [{ expose: '5000', allow: [''] }, /--allow is empty/],
    [{ expose: '5000/mcp?api_key=made-up' }, /the parameter api_key looks like a secret/],
  ] as const)
    await assert.rejects(exposedUrl(options), message)
})

test('the relay must have an origin of its own', () => {
  const problemsOf = (url: string): string => {
    const loaded = loadConfig({ set: ['http.public_url=https://example.org/registry', `relay.public_url=${url}`] }, {})
    return loaded.ok ? '' : loaded.problems.join()
  }
  assert.match(problemsOf('https://example.org'), /must differ from http.public_url/)
  assert.match(problemsOf('https://relay.example.org/agents'), /without a path/)
  assert.equal(problemsOf('https://relay.example.org/'), '')
})
