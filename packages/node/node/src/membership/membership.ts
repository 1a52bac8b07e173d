/** Determines the key of a node, its cluster, and the certificate that proves its membership (C1, C4). */

import { join } from 'node:path'
import type { Log, Store } from '@rollcall/core'
import { CLUSTER_KEY_FILE, HANDOVER_FILE, loadNodeKey, MEMBERSHIP_FILE, type NodeKey } from '@rollcall/data'
import { equalBytes, issueCertificate, type NodeId, type Signer } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import { isValid } from './certificate.ts'
import { ClusterKeyError, clusterKeyFile, createClusterKey, readClusterKey } from './cluster-key.ts'
import { followHandover } from './follow-handover.ts'
import { objectionToFounding } from './founding.ts'
import type { Invitation } from './invitation.ts'
import {
  isAmong,
  type Membership,
  readMembershipFile,
  readStoredMembership,
  saveMembership,
} from './saved-membership.ts'

export interface MembershipInit {
  readonly config: Config
  readonly store: Store
  readonly invitation: Invitation | undefined
  readonly nowMs: number
  readonly log: Log
}

/**
 * Determines the cluster of this node from the first of: an invitation, a configured key file, the saved membership, the
 * cluster key in the data directory. Without any of them, a new node creates a cluster key and starts a closed cluster
 * of one. @throws ClusterKeyError if the node has no cluster and may not create one. @throws NodeKeyError.
 */
export const establishMembership = async (init: MembershipInit): Promise<{ key: NodeKey; membership: Membership }> => {
  const { config, store } = init
  const path = join(config.node.dataDir, MEMBERSHIP_FILE)
  const { copies, retiredKeys } = await followHandover(init, await readCopies(init, path))
  // The invitation of the first start usually stays in the environment, also after its key was replaced.
  const invitation = init.invitation && !isAmong(retiredKeys, init.invitation.clusterKey) ? init.invitation : undefined
  const { key, granted } =
    invitation === undefined
      ? await withoutInvitation(init, copies, retiredKeys)
      : await withInvitation(init, invitation, copies)
  await requireOwnStore({ ...init, invitation }, granted)
  // The file is never older than a store that was restored from a backup.
  const known = copies.findLast((copy) => isSameCluster(copy, granted))?.members ?? []
  const membership = {
    ...granted,
    ...(retiredKeys.length > 0 && { retiredKeys }),
    members: known.filter(({ id }) => id !== key.nodeId),
  }
  await saveMembership(store, path, membership)
  return { key, membership }
}

type Grant = Omit<Membership, 'members'>

/** Returns the usable copies of the membership: that in the store, then that in the file. */
const readCopies = async ({ config, store, invitation, log }: MembershipInit, path: string): Promise<Membership[]> => {
  const stored = await readStoredMembership(store)
  const copies = stored === undefined ? [] : [stored]
  const file = await readMembershipFile(path)
  if (file === undefined) return copies
  if (!('problem' in file)) return [...copies, file]
  if (stored === undefined && invitation === undefined) {
    throw new ClusterKeyError(
      `${path} is damaged (${file.problem}), and the store in ${config.node.dataDir} has no copy of it. Move it away, and start the node with --join and the address of a member. It then says if it needs an invitation.`,
    )
  }
  log.warn(`${path} is damaged (${file.problem}); writing it again`)
  return copies
}

/** Under another key, the node would go on trusting the tokens of the old one, and no peer would take its decisions and rules. */
const requireOwnStore = async ({ config, store, invitation }: MembershipInit, granted: Grant): Promise<void> => {
  const stored = await readStoredMembership(store)
  if (stored === undefined || isSameCluster(stored, granted)) return
  const source =
    invitation === undefined ? `the cluster key in ${clusterKeyFile(config).path}` : 'the key of the invitation'
  for (const table of ['decision', 'rule'] as const)
    for await (const _ of store.scan(table, { limit: 1 }))
      throw new ClusterKeyError(
        [
          `${source} is not the one that has signed the tokens, teams and rules in ${config.node.dataDir}. Nothing was changed.`,
          `To replace the cluster key, run \`rollcall cluster rekey\` while the nodes have the old one, and copy its file ${HANDOVER_FILE} into that directory.`,
          'To move this node to another cluster, start it with an empty data directory.',
        ].join('\n'),
      )
}

const withInvitation = async (
  { config }: MembershipInit,
  { seed, certificate, clusterKey, addresses }: Invitation,
  copies: readonly Membership[],
): Promise<{ key: NodeKey; granted: Grant }> => {
  const key = await loadNodeKey(config.node.dataDir, seed)
  const invited = { certificate, clusterKey, addresses }
  if (!(await isValid(invited, key.nodeId))) {
    throw new ClusterKeyError(
      `the invitation is not for this node. Run on a member: rollcall cluster invite ${key.nodeId}`,
    )
  }
  // Later starts usually have the same invitation in their environment.
  return { key, granted: copies.findLast((copy) => equalBytes(copy.certificate, certificate)) ?? invited }
}

const withoutInvitation = async (
  { config, store, nowMs, log }: MembershipInit,
  copies: readonly Membership[],
  retiredKeys: readonly Uint8Array[],
): Promise<{ key: NodeKey; granted: Grant }> => {
  const keyFile = clusterKeyFile(config)
  let cluster = await readClusterKey(keyFile.path)
  if (cluster !== undefined && isAmong(retiredKeys, cluster.publicKey)) {
    log.warn(`the cluster key in ${keyFile.path} was replaced; delete the file, or put the new key there`)
    cluster = undefined
  }
  const isWithoutCluster = cluster === undefined && copies.length === 0
  const objection = isWithoutCluster ? await objectionToFounding(config, store) : undefined
  if (isWithoutCluster && objection === undefined) {
    // Before the node key: a first start that is killed in between can be repeated.
    log.info('creating a new cluster key', { file: keyFile.path })
    cluster = await createClusterKey(keyFile.path)
  }
  const key = await loadNodeKey(config.node.dataDir)
  const saved = await validCopy(copies, key.nodeId)
  const isOfKey = (copy: Grant): boolean => cluster !== undefined && equalBytes(cluster.publicKey, copy.clusterKey)
  const isLeaving = saved !== undefined && keyFile.isChosen && cluster !== undefined && !isOfKey(saved)
  if (saved !== undefined && cluster !== undefined && !isOfKey(saved) && !isLeaving)
    log.warn(
      `${keyFile.path} is not the key of this cluster, and has no effect; if it comes from \`rollcall cluster rekey\`, this node still needs the file ${HANDOVER_FILE} of that run`,
    )
  if (saved !== undefined && !isLeaving) return { key, granted: saved }
  if (cluster !== undefined && (keyFile.isChosen || copies.length === 0 || copies.some(isOfKey))) {
    return { key, granted: certifyBy(cluster, key.nodeId, nowMs) }
  }
  // Without an objection, the store was restored without its node key, and this node cannot certify its new key.
  throw new ClusterKeyError(
    objection?.(key.nodeId) ??
      `the saved certificate is not valid for the key of this node. Run on a member: rollcall cluster invite ${key.nodeId}\nAfter a restore without any other node, put the latest ${CLUSTER_KEY_FILE} into ${config.node.dataDir} instead. One that rollcall 0.5.0 has made also needs the file ${HANDOVER_FILE} of its run.`,
  )
}

/** The store decides the cluster, because its entries belong to it. Within that cluster, the file is as new or newer. */
const validCopy = async (copies: readonly Membership[], nodeId: NodeId): Promise<Membership | undefined> => {
  let found: Membership | undefined
  for (const copy of copies) {
    if ((found === undefined || isSameCluster(found, copy)) && (await isValid(copy, nodeId))) found = copy
  }
  return found
}

const isSameCluster = (a: Grant, b: Grant): boolean => equalBytes(a.clusterKey, b.clusterKey)

const certifyBy = (cluster: Signer, nodeId: NodeId, nowMs: number): Grant => ({
  clusterKey: cluster.publicKey,
  certificate: issueCertificate(cluster, nodeId, nowMs),
  addresses: [],
})
