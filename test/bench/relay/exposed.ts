/** Finds the agent that `Programs.expose` has listed. */

import { bearer, reachable } from '../../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { tokensAt } from '../../../packages/calls/calls/test/nodes/relay/support/tokens.ts'
import { configIn, newFolder } from '../../../packages/node/node/test/node-kit.ts'
import { until } from '../../e2e/support/wait.ts'

/** Settings of nodes for one caller that calls at full speed. */
export const UNLIMITED = [
  ...['caller', 'agent'].flatMap((who) => [`relay.${who}_calls_per_minute=0`, `relay.${who}_bytes_per_minute=0`]),
  'limits.registrations_per_address_per_minute=0',
]

export const callTokenAt = (url: string, clusterKeyFile: string): Promise<string> =>
  tokensAt(url, configIn(newFolder(), `mesh.cluster_key_file=${clusterKeyFile}`)).mint(['call'])

/** Returns the root of the agent at a node, once it answers there. */
export const exposedRoot = async (url: string, token: string): Promise<string> => {
  const search = async () => (await (await fetch(`${url}/v1/search?q=bench`)).json()).results[0]
  const root = (await until(30_000, 'the agent', search)).value.relay_url.slice(0, -1)
  await reachable(root, bearer(token))
  return root
}
