/** A token is revoked at one node and replaced at the other, while neither hears of the other. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { clusterTokenId as idOf } from '../../../packages/command/cluster/src/tokens/cluster-tokens.ts'
import { eventually, statusAt } from '../policy-support.ts'
import { machinesInMemory } from './clusters.ts'

const machines = machinesInMemory()
after(() => machines.clear())
const a = await machines.add('a', undefined, ['access.read=token'])
await a.ready()
const withKey = { key: a.data }
const b = await machines.add('b', a.data, ['access.read=token'])
await machines.connected()
const mint = (scope) => machines.done(`token mint --cluster --scope ${scope} -q`, withKey)
const admin = await mint('admin')
const replace = (token) => machines.done(`token replace ${token} --overlap 0 --no-strict -q`, withKey)
const expectEverywhere = async (tokens, statuses) => {
  for (const machine of [a, b])
    await eventually(`${statuses} at ${machine.name}`, async () => {
      const now = await Promise.all(tokens.map((token) => statusAt(machine, '/v1/services', token)))
      return now.join() === statuses.join()
    })
}
/** Lets `b` revoke two tokens, one in each way, and leaves only `a` running. */
const revokeAtB = async (byKey, byAdmin) => {
  await a.stop()
  await machines.done(`token revoke ${idOf(byKey)} --no-strict`, withKey)
  await machines.done(`token revoke ${idOf(byAdmin)} --no-strict`, { token: admin })
  await b.stop()
  await (await a.start()).ready()
}

test('P4c: the successors of a revoked token end, unless the revocation knew of them, also across a new cluster key', async () => {
  const [first, second, third, fourth] = await Promise.all([1, 2, 3, 4].map(() => mint('search')))
  const known = [await replace(third), await replace(fourth)]
  await expectEverywhere(known, [200, 200])
  await machines.done(`token revoke ${idOf(third)}`, withKey)
  await machines.done(`token revoke ${idOf(fourth)}`, { token: admin })
  await revokeAtB(first, second)
  const unknown = [await replace(await replace(first)), await replace(second)]
  const heirs = [await replace(known[0]), known[1]]
  assert.equal(await statusAt(a, '/v1/services', unknown[0]), 200)
  await b.start()
  await machines.connected()
  await expectEverywhere([...unknown, ...heirs], [401, 401, 200, 200])

  // A handover has none of the tokens between a revoked one and its last successor.
  const doomed = [await replace(await mint('search')), await mint('search')]
  await expectEverywhere(doomed, [200, 200])
  await revokeAtB(...doomed)
  const last = [await replace(await replace(doomed[0])), await replace(doomed[1])]
  const key = await machines.rekey('', withKey)
  for (const machine of [a, b]) await machine.handOver(key)
  await machines.connected()
  await expectEverywhere([...unknown, ...last, ...heirs], [401, 401, 401, 401, 200, 200])
})
