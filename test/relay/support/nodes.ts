/** Nodes with a relay inside this process, for tests that kill none. */
import { type RunningNode, startNode } from '@rollcall/node'
import { configIn, newFolder } from '../../../packages/node/test/node-kit.ts'
import { FAST } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'

/** Starts a node that joins the first of `nodes`, and adds it to them. */
export const addNode = async (nodes: RunningNode[], settings: readonly string[]): Promise<RunningNode> => {
  const join = nodes.slice(0, 1).map(({ meshAddresses }) => `mesh.join=${meshAddresses[0]}`)
  const node = await startNode(configIn(newFolder(), ...FAST, ...join, ...settings))
  nodes.push(node)
  await until(30_000, 'a ready node', async () => node.registry.cluster.readiness().ready)
  return node
}
