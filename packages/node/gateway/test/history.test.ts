import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseEntityId } from '@rollcall/protocol'
import { addEntity, startGateway } from './support/harness.ts'
import { NODE, WALL_MS } from './support/scripted-registry.ts'

test('GET /v1/history returns the current name and status, and the last name of an entity that is gone', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 1, { name: 'weather' })
  const fact = {
    from: 'active',
    to: 'inactive',
    reason: 'silence',
    homeNode: NODE,
    atMs: WALL_MS,
    changedAtMs: WALL_MS - 5,
  }
  const gone = parseEntityId(`zns:${'0'.repeat(32)}`)
  assert.ok(gone)
  registry.transitions = [{ ...fact, id, name: 'old name', kind: 'inactive' }]
  const answer = await (await fetch(`${url}/v1/history?entity_id=${id}&type=inactive&limit=5`)).json()
  assert.deepEqual(answer.transitions, [
    {
      at: new Date(WALL_MS).toISOString(),
      type: 'inactive',
      entity_id: id,
      name: 'weather',
      status: 'active',
      from: 'active',
      to: 'inactive',
      reason: 'silence',
      home_node: NODE,
      last_heartbeat: new Date(WALL_MS - 5).toISOString(),
    },
  ])
  registry.transitions = [{ ...fact, id: gone, name: 'stocks', kind: 'deregistered' }]
  const { transitions } = await (await fetch(`${url}/v1/history`)).json()
  assert.deepEqual([transitions[0].name, transitions[0].status], ['stocks', null])
  for (const query of ['since=yesterday', 'limit=many', `entity_id=${'a,'.repeat(101)}`]) {
    assert.equal((await fetch(`${url}/v1/history?${query}`)).status, 422, query)
  }
})

test('a long history is read in parts, with pauses for other requests', async (t) => {
  const { registry, url } = await startGateway(t)
  const id = addEntity(registry, 1)
  const change = { kind: 'inactive', from: 'active', to: 'inactive', reason: 'silence', homeNode: NODE } as const
  registry.transitions = Array.from({ length: 60 }, () => ({ ...change, id, name: '', atMs: 0, changedAtMs: 0 }))
  let [reads, readsBeforePause] = [0, 0]
  registry.onEntity = () => {
    if (reads++ === 0) setImmediate(() => (readsBeforePause = reads))
    return undefined
  }
  const { transitions } = await (await fetch(`${url}/v1/history`)).json()
  assert.deepEqual([transitions.length, reads, readsBeforePause], [60, 60, 25])
})

test('every dashboard path returns a page with the same files, whose policy allows only its own scripts', async (t) => {
  const { url } = await startGateway(t)
  const pages = await Promise.all(
    ['/', '/services', '/services/shop/checkout', '/agents', '/agents/zns%3A1', '/nodes', '/feed'].map((path) =>
      fetch(url + path),
    ),
  )
  const texts = await Promise.all(pages.map((page) => page.text()))
  const [paths = [], ...others] = texts.map((text, i) =>
    [...text.matchAll(/(?:href|src)="([^"]+)"/g)].map(([, path = '']) => new URL(path, pages[i]?.url).pathname),
  )
  for (const other of others) assert.deepEqual(other, paths)
  for (const { headers } of pages)
    assert.match(headers.get('content-security-policy') ?? '', /script-src 'self'( 'sha256-[^']+'){2};/)
  assert.ok(paths.length > 10)
  for (const path of paths.filter((one) => one.startsWith('/dashboard/'))) {
    const file = await fetch(url + path)
    const etag = file.headers.get('etag') ?? ''
    assert.equal(file.status, 200, path)
    assert.equal((await fetch(url + path, { headers: { 'if-none-match': etag } })).status, 304)
    await file.arrayBuffer()
  }
})
