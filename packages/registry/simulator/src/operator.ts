/** What an operator does for a cluster that cannot recover by itself, as "The node waits for a sync" in docs/runbooks.md says. */
import { type NodeId, signDecision } from '@rollcall/protocol'
import { LOST } from './world/sim-node.ts'
import type { World } from './world/world.ts'

/**
 * Returns the members that are gone for good, if no node has data. The nodes are right to wait for them, because such a member
 * could hold the only copy of the registry (S4b). In every other case, the nodes must recover without help.
 */
export const awaitedMembers = ({ nodes }: World): readonly NodeId[] => {
  const states = nodes.flatMap(({ runtime }) => runtime?.inside.state ?? [])
  if (states.length < nodes.length || !states.every(({ isNew }) => isNew)) return []
  const known = new Set(states.flatMap(({ members }) => Array.from(members.all(), ({ id }) => id)))
  return [...known].filter((id) => !nodes.some((node) => node.id === id))
}

/** Runs `rollcall cluster remove` for the lost members at one node, and restarts that node. */
export const removeLostMembers = async (world: World, lost: readonly NodeId[]): Promise<void> => {
  const node = world.node(0)
  world.trace.line('phase', node.name, `the operator removes ${lost.map((id) => world.trace.of(id)).join(', ')}`)
  world.tally.action('remove_lost_members')
  const issuedAtMs = Math.floor(world.trueMs())
  const decision = signDecision(world.keys.signer('cluster'), { kind: 'remove', issuedAtMs, subjects: lost })
  const answer = await world.until(node.call(({ cluster }) => cluster.decide(decision)))
  if (answer === LOST || !answer.ok)
    return world.fail(
      'operator',
      `${node.name} did not remove a member: ${answer === LOST ? 'no answer' : answer.message}`,
    )
  await world.until(node.stop())
  node.start()
}
