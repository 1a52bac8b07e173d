/** Tests `rollcall audit verify` against nodes with a modified audit chain. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { type AuditLink, auditKey, nextLink, putLink, readLinkRow } from '@rollcall/core'
import { LevelStore } from '@rollcall/store-level'
import { atBuiltDesk, type Desk, type Ended } from '../../packages/command/cli/test/command.ts'
import { hasConverged } from '../e2e/support/cluster-view.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { FAST } from '../e2e/support/node-process.ts'
import { ReverseProxy } from '../e2e/support/reverse-proxy.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { Nodes, withCluster } from './nodes.ts'

const AGENTS = 6
const cluster = new Nodes(FAST)

before(async () => {
  await cluster.add()
  await cluster.add()
  for (let i = 0; i < AGENTS; i++) await new ZyndAgent(`audited ${i}`).register(cluster.node(0).url)
  await until(20_000, 'converged', () => hasConverged(cluster.node(0).url, 2))
})
after(() => cluster.clear())

const verify = (desk: Desk, ...args: readonly string[]): Promise<Ended> =>
  desk.call(['audit', 'verify', ...args], { ROLLCALL_REGISTRY_URL: cluster.node(0).url })

interface Report {
  readonly ok: boolean
  readonly result: string
  readonly first_broken_id?: number
  readonly reason?: string
  readonly nodes: readonly { readonly node: string; readonly result: string; readonly node_says: string }[]
}

const report = async (desk: Desk, code: number, ...args: readonly string[]): Promise<Report> => {
  const ended = await verify(desk, ...args, '--json')
  assert.equal(ended.code, code, ended.stderr + ended.stdout)
  return JSON.parse(ended.stdout)
}

/** Stops node-1, modifies its store with `work`, runs `look`, and restores the audit chain. */
const withModifiedChain = async (
  work: (store: LevelStore, links: readonly AuditLink[]) => Promise<void>,
  look: () => Promise<void>,
): Promise<void> => {
  const node = cluster.node(1)
  const location = join(node.dataDir, 'store')
  await node.stop()
  const before = await withStore(location, async (store) => {
    const links = await linksOf(store)
    await work(store, links)
    return links
  })
  await node.start()
  try {
    await look()
  } finally {
    await node.stop()
    await withStore(location, async (store) => {
      const now = await linksOf(store)
      const surplus = now.filter(({ number }) => number > before.length)
      const undo = surplus.map(({ number }) => ({ kind: 'del', table: 'audit', key: auditKey(number) }) as const)
      await store.write([...undo, ...before.map(putLink)], { durable: true })
    })
    await node.start()
  }
}

const withStore = async <T>(location: string, work: (store: LevelStore) => Promise<T>): Promise<T> => {
  const store = new LevelStore({ location })
  await store.open()
  try {
    return await work(store)
  } finally {
    await store.close()
  }
}

const linksOf = async (store: LevelStore): Promise<readonly AuditLink[]> => {
  const links: AuditLink[] = []
  for await (const [, value] of store.scan('audit')) {
    const link = readLinkRow(value)
    if (link.ok) links.push(link.value)
  }
  return links
}

/** Verifies node-1 through a proxy that reports its log as complete. */
const verifyThroughProxy = async (desk: Desk): Promise<Report> => {
  const { url } = cluster.node(1)
  const actual: Record<string, unknown> = await (await fetch(`${url}/v1/audit/verify`)).json()
  assert.equal(actual.ok, false)
  const { first_broken_id: _id, reason: _reason, ...rest } = actual
  const fake = { ...rest, ok: true, result: 'ok' }
  const proxy = await ReverseProxy.before(url, {
    overrides: (path) => (path === '/v1/audit/verify' ? fake : undefined),
  })
  try {
    return await report(desk, 1, '--node', proxy.url)
  } finally {
    proxy.stop()
  }
}

const flipByte = async (store: LevelStore, number: number, needle: string): Promise<void> => {
  const value = (await store.get('audit', auditKey(number))) ?? assert.fail('no such link')
  const at = Buffer.from(value).indexOf(needle)
  assert.ok(at > 0, `the link holds ${needle}`)
  value[at] = (value[at] ?? 0) ^ 1
  await store.write([{ kind: 'put', table: 'audit', key: auditKey(number), value }], { durable: true })
}

test('A1: unmodified chains are ok on every node', () =>
  atBuiltDesk(async (desk) => {
    await until(20_000, 'witnessed', async () => (await verify(desk, '--all-nodes')).code === 0)
    const all = await report(desk, 0, '--all-nodes')
    assert.deepEqual([all.ok, all.result], [true, 'ok'])
    assert.deepEqual(all.nodes.map(({ node }) => node).sort(), ['node-0', 'node-1'])
    const { stdout } = await verify(desk)
    assert.match(stdout, /^node-0 +ok +\d+ +- +node-1 +ok/m)
  }))

test('A1: the chains of a cluster in which nothing has happened are ok', () =>
  withCluster(2, FAST, (idle) =>
    atBuiltDesk(async (desk) => {
      const { value } = await until(20_000, 'witnessed', async () => {
        const ended = await desk.call(['audit', 'verify', '--all-nodes', '--registry', idle.node(0).url])
        return ended.code === 0 && ended
      })
      assert.match(value.stdout, /^node-0 +ok +1 +- +node-1 +ok/m)
    }),
  ))

test('A1: a modified link is reported with its number, even if the node claims that its chain is valid', () =>
  withModifiedChain(
    (store) => flipByte(store, 3, 'registered'),
    () =>
      atBuiltDesk(async (desk) => {
        const human = await verify(desk, '--all-nodes')
        assert.equal(human.code, 1)
        assert.match(human.stdout, /^node-1: link 3: its content does not match its hash$/m)

        const found = await verifyThroughProxy(desk)
        assert.deepEqual(
          [found.result, found.first_broken_id, found.reason],
          ['broken', 3, 'its content does not match its hash'],
        )
        assert.equal(found.nodes[0]?.node_says, 'ok')
      }),
  ))

test('A1: a chain rewritten with valid hashes is detected by comparison with another node', () =>
  withModifiedChain(
    async (store, links) => {
      const last = links.at(-1) ?? assert.fail('no links')
      const { fact } = last
      const other = nextLink({ number: last.number - 1, hash: last.previous }, { ...fact, reason: 'invented' })
      await store.write([putLink(other)], { durable: true })
    },
    () =>
      atBuiltDesk(async (desk) => {
        const found = await verifyThroughProxy(desk)
        assert.equal(found.result, 'broken')
        assert.match(found.reason ?? '', /^node-0 remembers (?:link \d+ from .* different now|a different link)/)
      }),
  ))

test('A1: a truncated chain is detected by comparison with another node', () =>
  withModifiedChain(
    async (store, links) => {
      const cut = links.slice(-3).map(({ number }) => ({ kind: 'del', table: 'audit', key: auditKey(number) }) as const)
      await store.write(cut, { durable: true })
    },
    () =>
      atBuiltDesk(async (desk) => {
        const found = await verifyThroughProxy(desk)
        assert.equal(found.result, 'broken')
        assert.match(
          found.reason ?? '',
          /^node-0 remembers (?:link \d+ from .* (?:missing|different) now|link \d+: the tail is missing|a different link)/,
        )
      }),
  ))

test('A1: a head with an invalid signature is ignored', async () => {
  const { url } = cluster.node(1)
  const view: { readonly nodes: readonly object[] } = await (await fetch(`${url}/v1/cluster`)).json()
  // The signature belongs to the real head.
  const nodes = view.nodes.map((node) => ({
    ...node,
    audit: { ...Reflect.get(node, 'audit'), number: 999_999 },
  }))
  const kept = nodes.map(({ audit }) => ({ ...audit, seen_at: new Date().toISOString() }))
  const answers = { '/v1/cluster': { ...view, nodes }, '/v1/audit/heads': { heads: kept } }
  const proxy = await ReverseProxy.before(url, { overrides: (path) => answers[path.split('?')[0]] })
  try {
    await atBuiltDesk(async (desk) => {
      const found = await report(desk, 1, '--node', cluster.node(0).url, '--node', proxy.url)
      assert.equal(found.nodes[0]?.result, 'tail_unwitnessed')
    })
  } finally {
    proxy.stop()
  }
})

test('A1: without another node, the result is tail_unwitnessed, which is not ok', () =>
  withCluster(1, FAST, async (alone) => {
    await new ZyndAgent('alone').register(alone.node(0).url)
    await atBuiltDesk(async (desk) => {
      const args = ['audit', 'verify', '--json', '--registry', alone.node(0).url]
      const { code, stdout } = await desk.call(args)
      const { ok, result, nodes } = JSON.parse(stdout)
      assert.deepEqual([code, ok, result], [1, false, 'tail_unwitnessed'])
      assert.match(nodes[0].advice[0], /^the cluster has no other node/)
    })
  }))

test('audit verify exits with 5 if the node is unreachable', () =>
  atBuiltDesk(async (desk) => {
    const nobody = `http://127.0.0.1:${await freePort()}`
    const { code } = await verify(desk, '--node', nobody)
    assert.equal(code, 5)
    assert.equal((await verify(desk, '--node', 'ftp://127.0.0.1')).code, 2)
    assert.equal((await verify(desk, '--node', nobody, '--all-nodes')).code, 2)
  }))
