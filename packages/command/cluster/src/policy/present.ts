/** Reads what a cluster has now, with its key or with a token. */
import type { NamedSettings } from '@rollcall/access'
import type { AdminRuleListJson, ClusterPolicyJson } from '@rollcall/answers'
import { RollcallClient } from '@rollcall/client'
import {
  adminToken,
  type Connection,
  clusterKey,
  type DataOptions,
  hasGivenToken,
  isAtThisMachine,
} from '@rollcall/connection'
import { parsePolicySettings } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { type ListedTeam, listTeams } from '../tokens/team-keys.ts'

export interface PresentCluster {
  readonly client: RollcallClient
  readonly policy: ClusterPolicyJson
  /** The own settings of the nodes that have answered. */
  readonly nodes: readonly (NamedSettings & { readonly unset: readonly string[] })[]
  /** One sentence for each of the other nodes. */
  readonly unknown: readonly string[]
  /** The policies that count, or without one the same as `nodes`. */
  readonly sources: readonly NamedSettings[]
  readonly teams: readonly ListedTeam[]
  readonly rules: AdminRuleListJson
}

/** A node waits for its peers, and compares thousands of rules. */
const TIMEOUTS = { attemptTimeoutMs: 20_000, deadlineMs: 60_000 }

/** @param prefersKey false uses a key that no option names only if there is no token or login. */
export const readCluster = async (
  connection: Connection,
  options: DataOptions,
  prefersKey: boolean,
): Promise<PresentCluster> => {
  const client = await operatorClient(connection, options, prefersKey)
  const policy = (await client.read('/v1/cluster/policy')) as unknown as ClusterPolicyJson
  const nodes = policy.nodes.flatMap(({ name, settings, unset = [] }) =>
    settings === undefined ? [] : { name, settings: parsePolicySettings(settings), unset },
  )
  const applied = policy.applied.map(({ at, settings }) => ({
    name: `the policy of ${at}`,
    settings: parsePolicySettings(settings),
  }))
  const unknown = policy.nodes.flatMap(({ name, settings }) =>
    settings === undefined ? `${name} did not tell its own settings, which may differ` : [],
  )
  const rules = (await client.read('/v1/rules/admins')) as unknown as AdminRuleListJson
  return {
    client,
    policy,
    nodes,
    unknown,
    sources: applied.length > 0 ? applied : nodes,
    teams: await listTeams(connection, client),
    rules,
  }
}

/**
 * Returns the names of the full nodes that may have another policy or other rules. The last status of a node that is cut off can
 * look like a confirmation, so it must also have answered now.
 */
export const silentFullNodes = async ({ client, policy }: PresentCluster): Promise<readonly string[]> => {
  const { nodes, missing } = await client.cluster()
  const silent = policy.nodes.flatMap(({ name, settings }) => (settings === undefined ? name : []))
  const edges = nodes.flatMap(({ name, mode }) => (mode === 'edge' ? name : []))
  const unlisted = missing.filter((id) => !nodes.some(({ node_id }) => node_id === id))
  return [...new Set([...silent, ...(policy.unconfirmed ?? []), ...unlisted])].filter((name) => !edges.includes(name))
}

const operatorClient = async (
  connection: Connection,
  options: DataOptions,
  prefersKey: boolean,
): Promise<RollcallClient> => {
  const isNamed = (options.data ?? options.config) !== undefined
  const hasToken = hasGivenToken(connection)
  // The registry of someone else could repeat a request that the key of this machine has signed.
  const isMeant =
    isAtThisMachine(connection) || Boolean(connection.surroundings.environment.ROLLCALL_MESH_CLUSTER_KEY_FILE)
  const key =
    (isNamed || prefersKey || (!hasToken && isMeant)) &&
    (await clusterKey(connection, options).catch((error: unknown) => {
      if (isNamed || !(error instanceof UsageError)) throw error
    }))
  const token = key
    ? undefined
    : await adminToken(
        connection,
        'Reading the policy',
        'the cluster key in --data DIR, or a token with the scope check or admin',
      )
  return new RollcallClient({
    ...connection.optionsWithoutToken(connection.registries.urls),
    ...TIMEOUTS,
    ...(token && { token }),
  })
}
