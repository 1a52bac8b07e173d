import { type Decision, type Signer, signDecision } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import { ClusterKeyError, clusterKeyFile, readConfiguredKey } from './cluster-key.ts'

/** Reads the cluster key of this machine. @throws ClusterKeyError if it is missing. */
export const requireClusterKey = async (config: Config): Promise<Signer> => {
  const file = clusterKeyFile(config)
  const cluster = await readConfiguredKey(file)
  if (cluster !== undefined) return cluster
  throw new ClusterKeyError(
    `no cluster key at ${file.path}. Run this command on the machine that created the cluster, and pass --data DIR, the folder with its cluster.key, or --config FILE if the configuration names the key.`,
  )
}

/** Signs an operator decision for `POST /v1/cluster/decisions`. */
export const decide = async (
  config: Config,
  decision: Omit<Decision, 'issuedAtMs'> & { readonly nowMs: number },
): Promise<Uint8Array> => {
  const { nowMs, ...content } = decision
  return signDecision(await requireClusterKey(config), { ...content, issuedAtMs: nowMs })
}
