/** Tests what a node does with the membership that it has saved, and without one (C4, G5). */

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, afterEach, test } from 'node:test'
import { CLUSTER_KEY_FILE, KEY_FILE, loadNodeKey, MEMBERSHIP_FILE, makeBackup, restoreBackup } from '@rollcall/data'
import {
  type Config,
  type Invitation,
  invite,
  parseInvitation,
  type RunningNode,
  requireClusterKey,
  startNode,
} from '@rollcall/node'
import { signDecision } from '@rollcall/protocol'
import { configIn, newFolder, removeFolders, until } from './node-kit.ts'

const running: RunningNode[] = []
afterEach(async () => {
  for (const node of running.splice(0)) await node.stop()
})
after(removeFolders)

const QUICK = [
  'heartbeat.interval_seconds=0.2',
  'heartbeat.inactive_threshold_seconds=2',
  'heartbeat.max_clock_skew_seconds=0.4',
]
const config = (folder: string, ...set: string[]): Config => configIn(folder, 'mesh.cluster_key_file=', ...set)

const start = async (...args: Parameters<typeof startNode>): Promise<RunningNode> => {
  const node = await startNode(...args)
  running.push(node)
  return node
}

interface Saved {
  readonly cluster_public_key: string
  readonly addresses: readonly string[]
  readonly members: readonly { readonly id: string; readonly addresses: readonly string[] }[]
}
const savedIn = (folder: string): Saved => JSON.parse(readFileSync(join(folder, MEMBERSHIP_FILE), 'utf8'))
const wipeStore = (folder: string): void => rmSync(join(folder, 'store'), { recursive: true })
const holds = (what: string, condition: () => boolean): Promise<true> => until(what, () => condition() || undefined)

const invitationOf = async (by: Config, node: RunningNode): Promise<Invitation> => {
  const addresses = node.meshAddresses.map((address) => address.replace(/\/p2p\/.*/, ''))
  const parsed = parseInvitation((await invite(by, { nowMs: Date.now(), addresses })).invitation)
  return parsed.ok ? parsed.value : assert.fail(parsed.message)
}

/** Starts a founder and its guest, and waits until both have saved the address of the other. */
const pair = async (...set: string[]) => {
  const [home, away] = [newFolder(), newFolder()]
  const founder = await start(config(home, ...set))
  const invitation = await invitationOf(config(home), founder)
  const guest = await start(config(away, ...set), { invitation })
  for (const folder of [home, away]) await holds('saved', () => savedIn(folder).members[0]?.addresses.length === 1)
  return { home, away, founder, guest, invitation }
}

test('C4: a node with a key and no membership creates no cluster', async () => {
  const folder = newFolder()
  const { nodeId } = await loadNodeKey(folder)
  const chosen = join(folder, 'chosen.key')
  for (const set of [[], [`mesh.cluster_key_file=${chosen}`]]) {
    await assert.rejects(start(config(folder, ...set)), new RegExp(`rollcall cluster invite ${nodeId}`))
  }
  assert.deepEqual([chosen, join(folder, CLUSTER_KEY_FILE)].filter(existsSync), [])
  rmSync(join(folder, KEY_FILE))
  await start(config(folder))
})

test('C4: a first start that ends halfway can be repeated', async () => {
  const folder = newFolder()
  // The start fails at the step after both keys.
  mkdirSync(join(folder, `${MEMBERSHIP_FILE}.part`), { recursive: true })
  await assert.rejects(start(config(folder)), /EISDIR/)
  rmSync(join(folder, `${MEMBERSHIP_FILE}.part`), { recursive: true })
  wipeStore(folder)
  assert.deepEqual((await start(config(folder))).registry.cluster.readiness(), { ready: true })

  const other = newFolder()
  const unusable = `mesh.cluster_key_file=${join(folder, KEY_FILE, 'below-a-file')}`
  await assert.rejects(start(config(other, unusable)))
  assert.equal(existsSync(join(other, KEY_FILE)), false, 'the node key comes after the cluster key')
})

test('C4: store and backup replace a damaged file; without them the node stops', async () => {
  const { away, guest } = await pair()
  await guest.stop()
  const saved = savedIn(away)
  const path = join(away, MEMBERSHIP_FILE)
  writeFileSync(path, '{"format": 1, "cert')
  await (await start(config(away))).stop()
  assert.deepEqual({ ...savedIn(away), listen: saved.listen }, saved)

  const [backup, restored] = [`${away}.backup`, newFolder()]
  await makeBackup(away, backup, { overwrite: false })
  await restoreBackup(backup, restored, { replace: false })
  await (await start(config(restored))).stop()
  assert.deepEqual({ ...savedIn(restored), listen: saved.listen }, saved)

  wipeStore(away)
  const changed = [{ format: 2 }, { certificate: 'AA' }, { members: [{ id: 'x' }] }, { addresses: ['x'] }]
  for (const text of ['', 'null', ...changed.map((change) => JSON.stringify({ ...saved, ...change }))]) {
    writeFileSync(path, text)
    await assert.rejects(start(config(away)), /membership\.json is damaged \(.+\).*Move it away/)
    assert.equal(readFileSync(path, 'utf8'), text)
  }
})

const problemsOf = (node: RunningNode): readonly string[] =>
  node.registry.cluster.view().reasons.filter((reason) => reason.includes('cannot reach'))

test('G5: a removed member is no longer dialed, not even at the address of the invitation', async () => {
  const { home, away, founder, guest, invitation } = await pair()
  await founder.stop()
  const decision = { kind: 'remove', subjects: [founder.registry.cluster.nodeId], issuedAtMs: Date.now() } as const
  const signed = await signDecision(await requireClusterKey(config(home)), decision)
  assert.ok((await guest.registry.cluster.decide(signed)).ok)
  await holds('dropped', () => savedIn(away).members.length + savedIn(away).addresses.length === 0)
  await guest.stop()
  assert.deepEqual(problemsOf(await start(config(away), { invitation })), [])
})

test('G5: a member that the operator forgets is no longer dialed', async () => {
  const { away, founder, guest } = await pair(...QUICK)
  await founder.stop()
  await holds('reported', () => problemsOf(guest).length > 0)
  await until(
    'forgotten',
    async () => (await guest.registry.cluster.forget(founder.registry.cluster.nodeId)).ok || undefined,
  )
  await holds('dropped', () => savedIn(away).members.length + savedIn(away).addresses.length === 0)
  assert.deepEqual(problemsOf(guest), [])
})

test('G5: a member expires, but the address of the invitation stays', async () => {
  const { away, founder } = await pair(...QUICK, 'tombstone.forget_after_seconds=2')
  await founder.stop()
  await holds('dropped', () => savedIn(away).members.length === 0)
  assert.equal(savedIn(away).addresses.length, 1)
})
