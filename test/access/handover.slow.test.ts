/** What one node does with a handover file: at a crash, with a wrong file, after a restore, and on the data of each release. */
import assert from 'node:assert/strict'
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { createStore, makeBackup, restoreBackup } from '@rollcall/data'
import { trustData } from '@rollcall/data/files'
import { establishMembership, loadConfig } from '@rollcall/node'
import { accountAt } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { ROLLCALL } from '../e2e/support/node-process.ts'
import { assertAnswers, unpack } from '../releases/fixture.ts'
import { markLoginsAsUsed, SHOWS_KEY, startWatcher } from '../releases/fixture-watcher.ts'
import { Machines } from './machines.ts'
import { eventually, statusAt } from './policy-support.ts'
import { decide } from './sign-decision.ts'

const machines = new Machines()
after(() => machines.clear())
const { folder } = machines
const a = await machines.add('a', undefined, ['access.read=token'])
await a.ready()
const mint = (scope, key = a.data) => machines.done(`token mint --cluster --scope ${scope} -q`, { key })
const [reader, admin] = [await mint('search'), await mint('admin')]
await machines.done('team create payments', { key: a.data })
await machines.done('service disable payments/*', { token: admin })
const online = join(folder, 'online.backup')
await machines.done(`backup ${online} --online`, { token: admin })
const [first, rival] = [await machines.rekey('', { key: a.data }), await machines.rekey('', { key: a.data })]
await a.stop()
const [before, backup] = [join(folder, 'before'), join(folder, 'before.backup')]
cpSync(a.data, before, { recursive: true })
await makeBackup(a.data, backup, { overwrite: false })

const reset = async (handover) => {
  await a.stop()
  rmSync(a.data, { recursive: true })
  cpSync(before, a.data, { recursive: true })
  if (handover) writeFileSync(join(a.data, 'handover'), handover)
}
const handoverIn = (from) => readFileSync(join(from, 'handover'))

/** Starts the node, and says whose state it has. */
const stateAfterStart = async (...settings) => {
  await (await a.start(...settings)).ready()
  const [asReader, asAdmin] = [await statusAt(a, '/v1/services', reader), await statusAt(a, '/v1/services', admin)]
  const hasOldKey = (await machines.run('team list', { key: before })).code === 0
  assert.deepEqual(
    [asReader, asAdmin, a.node.registry.cluster.control().value.rules.filter(({ kind }) => kind === 'disable').length],
    [200, hasOldKey ? 200 : 401, 1],
  )
  await a.stop()
  return hasOldKey ? 'old' : 'new'
}

test('C10b: a node that ends at any write of the handover has the whole old state or the whole new one', async () => {
  const states = []
  for (const writes of [0, 1, 2]) {
    await reset(handoverIn(first))
    const store = createStore(join(a.data, 'store'))
    await store.open()
    const [write, log] = [store.write.bind(store), { info() {}, warn() {} }]
    let left = writes
    store.write = async (...batch) => {
      if (left-- > 0) await write(...batch)
      if (left <= 0) throw new Error('killed')
    }
    const { config } = loadConfig({ data: a.data }, {})
    await assert.rejects(establishMembership({ config, store, nowMs: Date.now(), log }), /killed/)
    await store.close()
    rmSync(join(a.data, 'handover'))
    states.push(await stateAfterStart())
  }
  assert.deepEqual(states, ['old', 'new', 'new'])
})

test('a damaged handover, or that of another cluster, changes nothing and says why', async () => {
  const other = await machines.add('other')
  await other.ready()
  const foreign = handoverIn(await machines.rekey('', { key: other.data, at: other }))
  await other.stop()
  const whole = handoverIn(first)
  for (const [bytes, error] of [
    [whole.subarray(0, -1), /damaged or incomplete/],
    [whole.map((byte, at) => (at === 400 ? byte ^ 1 : byte)), /signature does not match/],
    [Buffer.from(whole.toString('latin1')), /damaged or incomplete/],
    [Buffer.alloc(0), /damaged or incomplete/],
    [readFileSync(join(first, 'cluster.key')), /damaged or incomplete/],
    [foreign, /handover of another cluster/],
  ]) {
    writeFileSync(join(before, 'handover'), bytes)
    await reset()
    rmSync(join(before, 'handover'))
    await assert.rejects(a.start(), error)
  }
  rmSync(join(a.data, 'handover'))
  assert.equal(await stateAfterStart(), 'old')
  await (await a.handOver(first)).stop()
  await assert.rejects(a.handOver(rival), /of another run.*move its store and membership.json away/)
  for (const name of ['store', 'membership.json']) rmSync(join(a.data, name), { recursive: true })
  await assert.rejects(a.start(), /`rollcall cluster invite 12D3\w+` in ROLLCALL_JOIN/)
})

test('a node whose key file was swapped for one without a handover says how to replace the key', async () => {
  await reset()
  const shared = join(folder, 'shared')
  mkdirSync(shared)
  const { handover: _, ...bare } = JSON.parse(readFileSync(join(first, 'cluster.key'), 'utf8'))
  writeFileSync(join(shared, 'cluster.key'), JSON.stringify(bare))
  const setting = `mesh.cluster_key_file=${join(shared, 'cluster.key')}`
  await assert.rejects(
    a.start(setting),
    /Nothing was changed.\nTo replace the cluster key, run `rollcall cluster rekey`/,
  )
  copyFileSync(join(first, 'handover'), join(shared, 'handover'))
  assert.equal(await stateAfterStart(setting), 'new')
})

test('C10e: neither an old backup nor the old key file brings the retired key back', async () => {
  await reset(handoverIn(first))
  assert.equal(await stateAfterStart(), 'new')
  await restoreBackup(backup, a.data, { replace: true })
  assert.equal(await stateAfterStart(), 'new')
  rmSync(join(a.data, 'handover'))
  assert.equal(await stateAfterStart(`mesh.cluster_key_file=${join(before, 'cluster.key')}`), 'new')
  await restoreBackup(backup, a.data, { replace: true })
  await assert.rejects(a.start(), /older than the present cluster key/)
})

test('a node that has missed a handover takes the next one, and an older file beside it does no harm', async () => {
  await reset()
  await (await a.handOver(first)).ready()
  await machines.done('service enable payments/*', { token: await mint('admin', first) })
  const second = await machines.rekey('', { key: first })
  await reset(handoverIn(second))
  assert.equal(await stateAfterStart(), 'new')
  writeFileSync(join(a.data, 'handover'), handoverIn(first))
  await (await a.start()).ready()
  assert.deepEqual(
    [...a.node.registry.rules.all()].filter(({ kind }) => kind === 'disable'),
    [],
  )
  await machines.refused('team list', { key: first }, /another cluster/)
  await machines.done('team token payments', { key: second })
  await a.stop()
})

test('C10h: a backup without the key of its node opens on a new disk with only the new key', async () => {
  await a.stop()
  rmSync(a.data, { recursive: true })
  await restoreBackup(online, a.data, { replace: false })
  copyFileSync(join(first, 'cluster.key'), join(a.data, 'cluster.key'))
  assert.equal(await stateAfterStart(), 'new')
  rmSync(a.data, { recursive: true })
  mkdirSync(a.data)
  await assert.rejects(a.handOver(first), /belongs to no cluster, and has neither the cluster key/)
})

test('the first policy of a cluster is not carried over, because its logins would count in full', async () => {
  await reset()
  await (await a.start()).ready()
  const file = join(folder, 'policy.toml')
  writeFileSync(file, '[log]\ncalls = true\n')
  await machines.done(`cluster apply ${file} --yes`, { key: before })
  assert.deepEqual((await a.handOver(first)).node.registry.cluster.policy.current.applied, [])
})

test('a thief who has removed the node cannot prevent its review, which may take several pages', async () => {
  await reset()
  const { cluster, rules } = (await a.start()).node.registry
  await a.ready()
  const values = Array.from({ length: 250 }, (_, at) => String(at).padEnd(1_000, '.'))
  const draftOf = (service) => ({
    kind: 'approved',
    team: 'payments',
    service,
    isOfAdmin: true,
    item: '',
    isOn: true,
    values,
  })
  const drafts = Array.from({ length: 20 }, (_, at) => draftOf(`service-${at}`))
  assert.ok((await rules.change(() => ({ ok: true, value: { drafts, deeds: [] } }), {})).ok)
  await machines.run(`ban ${cluster.nodeId}`, { key: before })
  await machines.run(`cluster remove ${cluster.nodeId}`, { key: before })
  const { items } = JSON.parse(await machines.done('cluster rekey --json', { key: before }))
  const removals = items.filter(({ kind }) => kind === 'ban').map(({ id }) => id)
  assert.ok(removals.length > 0)
  await (await a.handOver(await machines.rekey(`--stolen --without ${removals}`, { key: before }))).ready()
  assert.deepEqual(
    drafts.map((draft) => a.node.registry.rules.get(draft)?.fingerprints),
    drafts.map(() => values),
  )
})

test('a running node takes no decision that claims a new key, even from the holder of the present one', async () => {
  await reset()
  await (await a.start()).ready()
  const rekey = { retiredKeys: [new Uint8Array(32)], carriesOver: true, earlierPolicies: [] }
  const decision = await decide(loadConfig({ data: before }, {}).config, {
    kind: 'rekey',
    subjects: [],
    rekey,
    nowMs: Date.now(),
  })
  assert.match((await a.node.registry.cluster.decide(decision)).message, /handover/)
})

test('an edge node takes the handover too', async () => {
  await reset()
  await (await a.start()).ready()
  const edge = await machines.add('edge', before, ['node.mode=edge', 'access.read=token'])
  await machines.connected()
  const key = await machines.rekey('', { key: before })
  await edge.stop()
  await a.handOver(key)
  await edge.handOver(key)
  await machines.connected()
  assert.deepEqual(
    [await statusAt(edge, '/v1/services', reader), await statusAt(edge, '/v1/services', admin)],
    [200, 401],
  )
  await Promise.all([a.stop(), edge.stop()])
})

for (const release of ['b0feae96', '0.2.0', '0.3.0', '0.4.0'])
  test(`the key of the data of ${release} is replaced twice, and the node answers as before`, async (t) => {
    t.after(() => stored.clear())
    const { folder: unpacked, answers, teamToken } = unpack(t, release)
    await trustData(join(unpacked, 'n1'))
    const stored = new Machines(unpacked)
    const node = await stored.add('n1')
    await node.ready()
    let key = node.data
    for (let count = 0; count < 2; count++) {
      const earlier = key
      const leavers = await stored.done('token mint --cluster --scope admin -q', { key })
      key = await stored.rekey('', { key })
      await (await node.handOver(key)).ready()
      await stored.refused('token mint --cluster --scope admin', { key: earlier }, /was replaced/)
      await stored.refused('token list --cluster', { token: leavers }, /invalid token/)
    }
    await assertAnswers(node.url, answers)
    if (teamToken === undefined) return
    const [, team] = teamToken.split('.')
    const successor = await stored.done(`token replace ${teamToken} -q`, { key })
    for (const [name, token] of [
      ['kept', teamToken],
      ['successor', successor],
      ['new', await stored.done(`team token ${team} -q`, { key })],
    ])
      await stored.done(`service create ${name}`, { token })
    if (release !== '0.4.0') return
    markLoginsAsUsed(unpacked)
    await stored.done(`token revoke ${teamToken} --keep-instances`, { key })
    const watcher = startWatcher(
      { program: ROLLCALL, folder: unpacked, url: node.url, teamToken: successor },
      `${node.url}/gone`,
    )
    await eventually('the stored account and approvals', async () => {
      assert.match(await accountAt(node.url, successor).call('keyed:whoami'), SHOWS_KEY)
      assert.match(await accountAt(node.url, successor).call('unreviewed:whoami'), /approv/)
      return true
    }).finally(() => {
      watcher.kill('SIGTERM')
      return watcher.ended
    })
  })
