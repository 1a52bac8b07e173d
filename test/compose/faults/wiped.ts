/** Tests a node that restarts with an empty disk. */

import assert from 'node:assert/strict'
import { NODES } from '../nodes.ts'
import { seconds } from '../seconds.ts'
import { nodeIdOf } from '../view.ts'
import type { World } from '../world.ts'

const NODE = 'node-b'
const STOP_MS = 60_000
/** Maximum time from start to equal digests. It includes the start of a process on a busy machine. */
const RECOVERY_MS = 25_000

/** Wipes the store but not the key (S1), or the whole volume, which creates a new node (S4). Resolves with the recovery time. */
export async function wiped(world: World, what: 'store' | 'volume'): Promise<string> {
  await world.settled()
  const others = { a: world.compose.url('node-a'), c: world.compose.url('node-c') }
  const [before, during, changed, ...rest] = await world.startAgents(`before the ${what} was wiped`, 6, NODE)
  assert.ok(before !== undefined && during !== undefined && changed !== undefined && rest.length > 0)
  await world.allAccepted()
  await before.end(world.compose.url(NODE))
  await world.settled()
  const id = await nodeIdOf(world.compose.url(NODE))

  await world.compose.run(['stop', '-t', '30', NODE], STOP_MS)
  await during.end(others.a)
  await changed.update(others.c, `Changed while ${NODE} was away.`)
  await world.compose.onVolumes(
    { '/data': NODE },
    what === 'store' ? 'test -d /data/store && rm -rf /data/store' : 'rm -rf /data/*',
  )
  if (what === 'volume') await world.compose.setup()
  await world.compose.run(['start', NODE], STOP_MS)

  const startMs = performance.now()
  const left = (): number => RECOVERY_MS - (performance.now() - startMs)
  await world.ready(NODES, left())
  const ready = seconds(performance.now() - startMs)
  await world.equal(left())
  const equal = seconds(performance.now() - startMs)
  assert.equal(id === (await nodeIdOf(world.compose.url(NODE))), what === 'store', 'the node id depends on the key')
  await world.correct(left())
  // After each restart, the nodes would wait for the former one for a whole threshold before they report convergence.
  if (what === 'volume') await world.compose.setup('cluster', 'remove', id)
  return `ready ${ready} after its start, equal after ${equal}`
}
