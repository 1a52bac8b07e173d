/** The cluster key for a command. Those that only sign with it, or list its invitations, load this file, and not the node. */
import { join } from 'node:path'
import { MEMBERSHIP_FILE } from '@rollcall/data/files'
import type { Config } from '../config/index.ts'
import { type ClusterKey, ClusterKeyError, clusterKeyFile, readClusterKey } from './cluster-key.ts'
import { isAmong, readMembershipFile } from './saved-membership.ts'

export { listedInvitations } from './invitation-list.ts'
export { ClusterKeyError, clusterKeyFile }

/** Reads the cluster key of this machine. @throws ClusterKeyError if it is missing, or if its node knows that it was replaced. */
export const requireClusterKey = async (config: Config): Promise<ClusterKey> => {
  const file = clusterKeyFile(config)
  const cluster = await readClusterKey(file.path)
  const saved = await readMembershipFile(join(config.node.dataDir, MEMBERSHIP_FILE))
  const retiredKeys = saved !== undefined && 'retiredKeys' in saved ? saved.retiredKeys : []
  if (cluster !== undefined && isAmong(retiredKeys, cluster.publicKey))
    throw new ClusterKeyError(
      `the cluster key in ${file.path} was replaced. Pass the folder of the new cluster.key as --data, or name the file in mesh.cluster_key_file.`,
    )
  if (cluster !== undefined) return cluster
  throw new ClusterKeyError(
    `no cluster key at ${file.path}. Run this command on the machine that created the cluster, and pass --data DIR, the folder with its cluster.key, or --config FILE if the configuration names the key. If you do not operate the cluster, ask its operator.`,
  )
}
