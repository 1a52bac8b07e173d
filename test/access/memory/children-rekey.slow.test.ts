/** What becomes of children when the cluster key is replaced. The tests build on each other. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { eventually, statusAt } from '../policy-support.ts'
import { machinesInMemory } from './clusters.ts'

const machines = machinesInMemory()
after(() => machines.clear())
const a = await machines.add('a')
const b = await machines.add('b', a.data)
await machines.connected()
await machines.done('team create payments', { key: a.data })
const mint = async (options, how) => JSON.parse(await machines.done(`team token payments --json ${options}`, how))
const parent = await mint('--scope call,mint --note parent', { key: a.data })
const childOf = ({ token }, note) => mint(`--note ${note} --tools payments/ledger`, { token })
const handOver = async (folder) => {
  for (const machine of [a, b]) await machine.handOver(folder)
  await machines.connected()
}
/** A token that is only unknown would leave its accounts at the watchers. */
const expect = async ({ valid, revoked }) => {
  for (const machine of [a, b]) {
    for (const { id, note } of revoked) await eventually(note, () => machine.node.registry.cluster.tokens.isRevoked(id))
    for (const { token, note } of valid)
      assert.equal(await statusAt(machine, '/v1/cluster/tokens/self', token), 200, note)
  }
}
const kept = await childOf(parent, 'kept')
let key = a.data

test('C10a, C10c, P15d: a new cluster key keeps the children that the review has seen, and no others', async () => {
  const other = await mint('--scope call,mint --note other', { key })
  const [leftOut, orphan] = [await childOf(parent, 'left-out'), await childOf(other, 'orphan')]
  const [early, late] = [await childOf(parent, 'revoked-early'), await childOf(parent, 'revoked-late')]
  await machines.done(`token revoke ${early.id}`, { key })
  const review = await machines.done('cluster rekey', { key })
  assert.match(
    review,
    new RegExp(`${other.id} .*\\n +${orphan.id} +kept .* child of ${other.id}: call only payments/ledger for payments`),
  )

  const next = await machines.rekey(`--without ${leftOut.id},${other.id}`, { key })
  const unseen = await childOf(parent, 'unseen')
  await machines.done(`token revoke ${late.id}`, { key })
  await handOver(next)
  key = next
  await expect({ valid: [parent, kept, await childOf(parent, 'new')], revoked: [leftOut, orphan, early, late, unseen] })
  const ofDecisions = a.node.registry.cluster.control().value.decisions.flatMap(({ tokenId }) => tokenId ?? [])
  assert.deepEqual(ofDecisions, [other.id])
})

test('P15d: after a theft, only the children stay that the operator names', async () => {
  const planted = await childOf(parent, 'planted')
  await handOver(await machines.rekey(`--stolen --keep ${kept.id}`, { key }))
  await expect({ valid: [parent, kept], revoked: [planted] })
})
