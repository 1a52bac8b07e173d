/** Nodes that `cluster init` admits, and that never see the cluster key. The tests build on each other. */

import assert from 'node:assert/strict'
import { copyFileSync, cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { makeBackup, restoreBackup } from '@rollcall/data'
import { contentOf } from '../releases/fixture.ts'
import { Machines } from './machines.ts'

const machines = new Machines()
after(() => machines.clear())
const inFolder = (...names) => join(machines.folder, ...names)
const old = inFolder('key')
const initOf = (...names) => `cluster init ${names.map((name) => inFolder(name)).join(' ')}`
/** The command asks no node. */
const withKeyIn = (key) => ({ key, at: {} })

const created = await machines.done(initOf('a', 'b'), withKeyIn(old))
const a = await machines.add('a')
const b = await machines.add('b', undefined, [`mesh.join=${a.mesh}`])
await machines.connected()
await machines.done('team create payments', { key: old })
const admin = await machines.done('token mint --cluster --scope admin -q', { key: old })
await machines.done(`backup ${inFolder('backup')} --online`, { token: admin })
const [next, rival] = [await machines.rekey('', { key: old }), await machines.rekey('', { key: old })]

test('C11: the nodes form a cluster without the key, and the set-up can be repeated with or without it', async () => {
  assert.match(created, /^created a new cluster .*a: admitted\n.*b: admitted$/s)
  for (const { data } of [a, b]) await machines.refused('team create support', { key: data }, /no cluster key/)
  const certificate = () => JSON.parse(readFileSync(inFolder('a', 'membership.json'), 'utf8')).certificate
  const before = certificate()
  for (const key of [old, inFolder('empty')])
    assert.match(
      await machines.done(initOf('a', 'b'), withKeyIn(key)),
      /^\S+: a member already\n\S+: a member already$/,
    )
  assert.equal(certificate(), before)
})

test('C11: a missing key, a swapped key and a damaged handover change nothing, and say why', async () => {
  await b.stop()
  await makeBackup(b.data, inFolder('with-key.backup'), { overwrite: false })
  const [before, wrong] = [contentOf(b.data), inFolder('wrong')]
  const refused = (pattern) => machines.refused(initOf('c', 'b'), withKeyIn(wrong), pattern)
  await refused(/must be admitted, but the cluster key at \S+ is missing/)
  mkdirSync(wrong)
  writeFileSync(join(wrong, 'cluster.key'), Buffer.alloc(32, 1))
  await refused(/is not the cluster key of the node .* `rollcall cluster rekey`/)
  copyFileSync(join(next, 'cluster.key'), join(wrong, 'cluster.key'))
  copyFileSync(join(rival, 'handover'), join(wrong, 'handover'))
  await refused(/is not the cluster key of the node/)
  writeFileSync(join(wrong, 'handover'), readFileSync(join(next, 'handover')).subarray(1))
  await refused(/damaged or incomplete/)
  assert.deepEqual([contentOf(b.data), existsSync(inFolder('c'))], [before, false])
})

test('C11: the set-up passes a handover on, and then admits nobody with the old key or another run', async () => {
  await machines.done(initOf('a', 'b'), withKeyIn(next))
  await a.stop()
  await Promise.all([a.start(), b.start()])
  await machines.connected()
  await machines.done('team token payments', { key: next, at: b })
  await machines.refused('team token payments', { key: old }, /was replaced/)
  await machines.refused(initOf('a', 'c'), withKeyIn(old), /must be admitted, but .* was replaced/)
  await machines.refused(initOf('a'), withKeyIn(rival), /of another run/)
})

test('a handover that was copied straight to a node is accepted beside its key, and no older one replaces it', async () => {
  const third = await machines.rekey('', { key: next })
  await b.stop()
  cpSync(b.data, inFolder('copy'), { recursive: true })
  for (const twins of [
    ['b', 'copy'],
    ['new', 'new/'],
  ])
    await machines.refused(initOf(...twins), withKeyIn(next), /are the same node/)
  await machines.refused(initOf('key'), withKeyIn(old), /would hold that key/)
  const handover = readFileSync(join(third, 'handover'))
  writeFileSync(inFolder('copy', 'handover'), handover)
  rmSync(join(third, 'handover'))
  for (const key of [third, next]) await machines.done(initOf('copy'), withKeyIn(key))
  assert.deepEqual(readFileSync(inFolder('copy', 'handover')), handover)
})

test('a backup from before the new key opens on an empty volume', async () => {
  await restoreBackup(inFolder('backup'), inFolder('restored'), { replace: false })
  await machines.done(initOf('restored'), withKeyIn(next))
  const at = await machines.add('restored', undefined, [`mesh.join=${a.mesh}`])
  await at.ready()
  await machines.done('team token payments', { key: next, at })
})

test('C10e, C10h: beside the new key alone, such a backup opens under that key, and not under the old one', async () => {
  await restoreBackup(inFolder('with-key.backup'), inFolder('stale'), { replace: false })
  rmSync(join(next, 'handover'))
  await machines.done(initOf('stale'), withKeyIn(next))
  const { cluster_public_key: key } = JSON.parse(readFileSync(inFolder('stale/membership.json'), 'utf8'))
  assert.equal(key, JSON.parse(readFileSync(inFolder('restored/membership.json'), 'utf8')).cluster_public_key)
})
