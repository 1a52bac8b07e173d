/** Nodes with a relay inside this process, for tests that kill none. */
import { ConfigError, loadConfig, type RunningNode, startNode } from '@rollcall/node'
import { FAST } from '../../../../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../../../../test/e2e/support/wait.ts'
import { newFolder, optionsIn } from '../../../../../../node/node/test/node-kit.ts'

/** Starts a node that joins the first of `nodes`, and adds it to them. */
export const addNode = async (
  nodes: RunningNode[],
  settings: readonly string[],
  mesh = '127.0.0.1:0',
): Promise<RunningNode> => {
  const join = nodes.slice(0, 1).map(({ meshAddresses }) => `mesh.join=${meshAddresses[0]}`)
  const loaded = loadConfig({ ...optionsIn(newFolder(), ...FAST, ...join, ...settings), mesh }, {})
  if (!loaded.ok) throw new ConfigError(loaded.problems)
  const node = await startNode(loaded.config)
  nodes.push(node)
  await until(30_000, 'a ready node', async () => node.registry.cluster.readiness().ready)
  return node
}
