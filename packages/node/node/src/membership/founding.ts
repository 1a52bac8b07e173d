/** Decides whether a node without a membership may create a cluster, and tells the operator what to do if not (C4). */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Store } from '@rollcall/core'
import { CLUSTER_KEY_FILE, KEY_FILE, MEMBERSHIP_FILE } from '@rollcall/data'
import { equalBytes, type NodeId, utf8 } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import { clusterKeyFile } from './cluster-key.ts'

/** Returns why the node must not create a cluster, as a function of its id. Call it before the node key is created. */
export const objectionToFounding = async (
  config: Config,
  store: Store,
): Promise<((nodeId: NodeId) => string) | undefined> => {
  const { node, mesh } = config
  const hasKey = existsSync(join(node.dataDir, KEY_FILE))
  if (await isOfFirstRelease(store)) {
    const hasPeers = mesh.join.length > 0 || (await listsMembers(store))
    const mayFound = node.mode === 'full' && (!hasPeers || clusterKeyFile(config).isChosen)
    return mayFound ? undefined : (nodeId) => upgradeSteps(config, nodeId)
  }
  if (node.mode === 'edge') {
    return (nodeId) => `an edge node cannot start a cluster. Run on a full node: rollcall cluster invite ${nodeId}`
  }
  return hasKey ? (nodeId) => rejoinSteps(config, nodeId) : undefined
}

const isOfFirstRelease = async (store: Store): Promise<boolean> => {
  const format = await store.get('meta', utf8('migrated_from'))
  return format !== undefined && equalBytes(format, utf8('1'))
}

/** Returns true if the store has a row of another node. */
export const listsMembers = async (store: Store): Promise<boolean> => {
  for await (const _ of store.scan('member', { limit: 1 })) return true
  return false
}

/** Quotes a word for a POSIX shell, if necessary. */
const quoted = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)

const inviteStep = (nodeId: NodeId): string =>
  `On the machine with the cluster key, with the data directory and the host name of the node there, run: rollcall cluster invite ${nodeId} --data DIR --address HOST`

const JOIN_STEP = 'Start this node once with the printed value in the environment: ROLLCALL_JOIN=INVITATION'

const upgradeSteps = ({ node }: Config, nodeId: NodeId): string =>
  [
    'this node comes from a release without cluster keys (0.1.0 of commit 6e4ca93) and has peers, so it needs an invitation. Its data is kept.',
    node.mode === 'full'
      ? `1. Choose one full node to create the cluster key. If it is this one, skip the other steps and start it once with: --set ${quoted(`mesh.cluster_key_file=${resolve(node.dataDir, CLUSTER_KEY_FILE)}`)}`
      : '1. Upgrade a full node first. It prints how to create the cluster key.',
    `2. ${inviteStep(nodeId)}`,
    `3. ${JOIN_STEP}`,
  ].join('\n')

const rejoinSteps = (config: Config, nodeId: NodeId): string =>
  [
    `the node in ${config.node.dataDir} has a key, but its store and ${MEMBERSHIP_FILE} name no cluster, and there is no cluster key at ${clusterKeyFile(config).path}. To join its cluster again:`,
    `1. ${inviteStep(nodeId)}`,
    `2. ${JOIN_STEP}`,
    `To create a new cluster instead, move ${join(config.node.dataDir, KEY_FILE)} away.`,
  ].join('\n')
