/** Tests a node that is restored from an old copy of its disk. */

import assert from 'node:assert/strict'
import { NODES } from '../nodes.ts'
import { seconds } from '../seconds.ts'
import type { World } from '../world.ts'

const NODE = 'node-c'
const COPY = 'old-copy'
const STEP_MS = 60_000
/** Maximum time from start to equal digests. It includes the start of a process on a busy machine. */
const RECOVERY_MS = 25_000

/**
 * Resolves with the time to equal digests. No agent sends a goodbye: a node with an old copy would show it only at the end of the
 * lease, because sync does not transfer goodbyes (L4, L7).
 */
export async function oldCopy(world: World): Promise<string> {
  const { compose } = world
  await world.settled()
  const agents = await world.startAgents('copied', 9, NODE)
  await world.settled()
  await compose.run(['stop', '-t', '30', NODE], STEP_MS)
  await compose.onVolumes({ '/data': NODE, '/copy': COPY }, 'cp -a /data/. /copy')
  await compose.run(['start', NODE], STEP_MS)
  await world.ready(NODES)
  await world.settled()

  for (const agent of agents.slice(0, 3)) await agent.end(compose.url('node-a'))
  for (const agent of agents.slice(3, 6)) await agent.update(compose.url('node-b'), 'Changed after the copy.')
  for (const agent of agents.slice(6, 8)) await agent.update(compose.url(NODE), `Changed at ${NODE} after the copy.`)
  await world.startAgents('after the copy', 2, NODE)
  await world.settled()
  const sinceMs = Date.now()

  await compose.run(['stop', '-t', '30', NODE], STEP_MS)
  await compose.onVolumes({ '/data': NODE, '/copy': COPY }, 'rm -rf /data/* && cp -a /copy/. /data')
  await compose.run(['start', NODE], STEP_MS)
  const startMs = performance.now()
  const left = (): number => RECOVERY_MS - (performance.now() - startMs)
  await world.ready(NODES, left())
  await world.equal(left())
  const equal = seconds(performance.now() - startMs)
  await world.correct(left())

  for (const agent of agents.slice(3, 8))
    await agent.update(compose.url(NODE), 'Changed at the node with the old copy.')
  await world.settled()
  const ids = world.agents.filter(({ isBeating }) => isBeating).map(({ id }) => id)
  assert.deepEqual(
    world.feeds.becameInactive(ids, { nodes: NODES, sinceMs }),
    [],
    'agents that beat were shown inactive',
  )
  return `equal ${equal} after its start`
}
