/** Verification of the audit chain detects every change of its rows on disk and reports the right link (A1). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type AuditHead, type AuditReport, auditKey, GENESIS, nextLink, putLink, type StoreOp } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import { encode, nodeIdOf, utf8 } from '@rollcall/protocol'
import { testMember } from '@rollcall/testkit'
import { Agent } from './support/agent.ts'
import { TestCluster, type TestNode } from './support/cluster.ts'

const LENGTH = 30

/** Runs `run` with a cluster whose first node has `LENGTH` links and has published its latest audit head. */
const withChain = async (
  { size, auditLinksMax = 1_000_000 }: { readonly size: number; readonly auditLinksMax?: number },
  run: (cluster: TestCluster, node: TestNode) => Promise<void>,
): Promise<void> => {
  const cluster = new TestCluster(size, { auditLinksMax })
  await cluster.start()
  const node = cluster.node(0)
  if (size > 1) await cluster.pass(2_000)
  // The first links are about the other members.
  for (let i = size - 1; i < LENGTH; i++) await node.register(new Agent(i))
  await cluster.pass(6_000)
  await run(cluster, node)
  await cluster.stop()
}

const rowsOf = async ({ store }: TestNode): Promise<readonly Uint8Array[]> => {
  const rows: Uint8Array[] = []
  for await (const [, value] of store.scan('audit')) rows.push(value)
  return rows
}

const put = (number: number, value: Uint8Array | undefined): StoreOp => ({
  kind: 'put',
  table: 'audit',
  key: auditKey(number),
  value: value ?? assert.fail(`no link ${number}`),
})
const drop = (number: number): StoreOp => ({ kind: 'del', table: 'audit', key: auditKey(number) })
const flipped = (row: Uint8Array | undefined): Uint8Array => (row ?? assert.fail()).with(40, (row?.[40] ?? 0) ^ 1)
const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i)

const verify = async (cluster: TestCluster, node: TestNode): Promise<AuditReport> =>
  cluster.until(node.registry.audit.verify())

test('Audit that only says yes, A1: changed, removed, reordered and foreign links are reported at the right position', async () => {
  await withChain({ size: 2 }, async (cluster, node) => {
    const [rows, foreign] = [await rowsOf(node), await rowsOf(cluster.node(1))]
    const row = (number: number): Uint8Array | undefined => rows[number - 1]
    const damages: Readonly<Record<string, readonly [firstBrokenId: number, damage: readonly StoreOp[]]>> = {
      'a byte of the first': [1, [put(1, flipped(row(1)))]],
      'a byte in the middle': [15, [put(15, flipped(row(15)))]],
      'a byte of the last': [LENGTH, [put(LENGTH, flipped(row(LENGTH)))]],
      'the first removed': [1, [drop(1)]],
      'the first nine removed': [1, range(1, 9).map(drop)],
      'one in the middle removed': [15, [drop(15)]],
      'several in the middle removed': [12, range(12, 17).map(drop)],
      'the last removed': [LENGTH, [drop(LENGTH)]],
      'the last nine removed': [LENGTH - 8, range(LENGTH - 8, LENGTH).map(drop)],
      'all removed': [1, range(1, LENGTH).map(drop)],
      'two swapped': [15, [put(15, row(16)), put(16, row(15))]],
      'the tail moved up over a gap': [15, [...range(15, LENGTH - 1).map((i) => put(i, row(i + 1))), drop(LENGTH)]],
      'a link of another node': [15, [put(15, foreign[14])]],
      'the last links of another node': [15, range(15, LENGTH).map((i) => put(i, foreign[i - 1]))],
      'an undecodable row': [15, [put(15, Uint8Array.of(1, 2, 3))]],
    }
    for (const [name, [firstBrokenId, damage]] of Object.entries(damages)) {
      await node.store.write(damage, { durable: true })
      const { result, firstBrokenId: found } = await verify(cluster, node)
      assert.deepEqual([result, found], ['broken', firstBrokenId], name)
      const repair = rows.map((value, at) => put(at + 1, value))
      await node.store.write(repair, { durable: true })
      assert.equal((await verify(cluster, node)).result, 'ok', `after ${name}`)
    }
  })
})

test('Audit that only says yes, A1: a fault in the last of 20 000 links is reported', async () => {
  const cluster = new TestCluster(1)
  const node = cluster.node(0)
  await node.store.open()
  let head: AuditHead = GENESIS
  const rows = range(1, 20_000).map((number) => {
    const fact = { atMs: number, kind: 'registered', subject: `entity ${number}`, from: 'absent', to: 'inactive' }
    const link = nextLink(head, { ...fact, reason: 'operation', homeNode: '', changedAtMs: number })
    head = link
    return putLink(link)
  })
  await node.store.write(rows, { durable: true })
  await cluster.start()
  assert.deepEqual((await verify(cluster, node)).length, 20_000)
  assert.equal((await verify(cluster, node)).result, 'tail_unwitnessed')
  const last = await node.store.get('audit', auditKey(20_000))
  await node.store.write([put(20_000, flipped(last))], { durable: true })
  const broken = await verify(cluster, node)
  assert.deepEqual([broken.result, broken.firstBrokenId], ['broken', 20_000])
  await cluster.stop()
})

test('Audit that only says yes, A1: links removed from the end while the node was down are detected by the heads that peers store', async () => {
  await withChain({ size: 3 }, async (cluster, node) => {
    await cluster.pass(31_000)
    await node.crash()
    await node.store.open()
    await node.store.write(range(LENGTH - 4, LENGTH).map(drop), { durable: true })
    await cluster.until(node.start())
    await cluster.pass(10_000)
    const cut = await verify(cluster, node)
    assert.deepEqual([cut.result, cut.firstBrokenId], ['broken', LENGTH - 4])
    assert.match(cut.reason ?? '', /remembers link 30 from .*, which is missing now/)
    // A single peer suffices, also after a restart: it stores the head on disk.
    await cluster.node(1).crash()
    await cluster.node(2).crash()
    await cluster.until(cluster.node(1).start())
    await cluster.pass(10_000)
    const still = await verify(cluster, node)
    assert.deepEqual([still.result, still.firstBrokenId], ['broken', LENGTH - 4])
  })
})

test('Audit that only says yes, A1: without connected peers the result is tail_unwitnessed and never ok', async () => {
  await withChain({ size: 1 }, async (cluster, node) => {
    assert.deepEqual(await verify(cluster, node), {
      result: 'tail_unwitnessed',
      length: LENGTH,
      oldest: 1,
      witnesses: [],
    })
    await node.store.write([drop(LENGTH)], { durable: true })
    assert.notEqual((await verify(cluster, node)).result, 'ok')
  })
})

test('Audit that only says yes, A1: a pruned chain is ok, and damage after its anchor is reported', async () => {
  await withChain({ size: 2, auditLinksMax: 10 }, async (cluster, node) => {
    await cluster.pass(61_000)
    const pruned = await verify(cluster, node)
    assert.deepEqual([pruned.result, pruned.length, pruned.oldest], ['ok', LENGTH, LENGTH - 9])
    assert.equal((await rowsOf(node)).length, 10)
    // Removes one link more than the policy.
    await node.store.write([drop(LENGTH - 9)], { durable: true })
    const broken = await verify(cluster, node)
    assert.deepEqual([broken.result, broken.firstBrokenId], ['broken', LENGTH - 9])
  })
})

test('Audit that only says yes, A1: a chain that is pruned during verification is not reported as broken', async () => {
  await withChain({ size: 2 }, async (cluster, node) => {
    const { store } = node
    const get = store.get.bind(store)
    const prune = async (): Promise<void> => {
      const last = (await node.registry.audit.links({ after: 9, limit: 1 }))[0] ?? assert.fail()
      const anchor = { kind: 'put', table: 'meta', key: utf8('audit_anchor'), value: encode([last.number, last.hash]) }
      await store.write([...range(1, last.number).map(drop), anchor as StoreOp], { durable: false })
    }
    let pruned = false
    store.get = async (table, key) => {
      const value = await get(table, key)
      // Prunes the chain after the verification has read its anchor.
      if (table === 'meta' && !pruned) {
        pruned = true
        await prune()
      }
      return value
    }
    const { result, oldest } = await verify(cluster, node)
    assert.deepEqual([pruned, result, oldest], [true, 'ok', 11])
  })
})

test('A1a: an audit head without the signature of the audited node is ignored', async () => {
  await withChain({ size: 2 }, async (cluster, node) => {
    const { publicKey, certificate } = testMember(nativeSigner(new Uint8Array(32)))
    const hostile = cluster.network.createMesh({
      nodeId: nodeIdOf(publicKey),
      certificate,
      join: [`/memory/${node.id}`],
    })
    const invented = [
      [999_999, new Uint8Array(32)],
      [999_999, new Uint8Array(32), new Uint8Array(64)],
    ]
    let asked = 0
    await hostile.start({
      admits: () => Promise.resolve(true),
      onMessage: () => Promise.resolve('accept'),
      onRequest: async (protocol) => {
        if (protocol !== '/rollcall/audit/1') throw new Error('unexpected request')
        return encode(invented[asked++] ?? null)
      },
      onPeerConnected: () => undefined,
      onPeerDisconnected: () => undefined,
    })
    await cluster.pass(1_000)
    for (const _ of invented) {
      const { result, witnesses } = await verify(cluster, node)
      assert.deepEqual([result, witnesses], ['ok', [cluster.node(1).id]])
    }
    assert.equal(asked, invented.length)
    await cluster.until(hostile.stop())
  })
})

test('A2: a pruned chain does not claim to have all registrations of a token', async () => {
  await withChain({ size: 1, auditLinksMax: 10 }, async (cluster, node) => {
    const find = () => cluster.until(node.registry.audit.changes({ sinceMs: 0, limit: 10, registeredBy: 'token:1' }))
    assert.equal((await find()).hasMore, false)
    await cluster.pass(61_000)
    assert.equal((await find()).hasMore, true)
  })
})
