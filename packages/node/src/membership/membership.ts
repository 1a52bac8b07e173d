/** Determines the key of a node, its cluster, and the certificate that proves its membership (C1, C4). */
import { join } from 'node:path'
import type { Log, Store } from '@rollcall/core'
import { loadNodeKey, MEMBERSHIP_FILE, type NodeKey } from '@rollcall/data'
import { NativeVerifier } from '@rollcall/identity/node'
import { certificateCheck, equalBytes, issueCertificate, type NodeId, type Signer } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import { ClusterKeyError, clusterKeyFile, createClusterKey, readConfiguredKey } from './cluster-key.ts'
import { objectionToFounding } from './founding.ts'
import type { Invitation } from './invitation.ts'
import { type Membership, readMembershipFile, readStoredMembership, saveMembership } from './saved-membership.ts'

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
  const { config, store, invitation } = init
  const path = join(config.node.dataDir, MEMBERSHIP_FILE)
  const copies = await readCopies(init, path)
  const { key, granted } =
    invitation === undefined ? await withoutInvitation(init, copies) : await withInvitation(init, invitation, copies)
  // The file is never older than a store that was restored from a backup.
  const known = copies.findLast((copy) => isSameCluster(copy, granted))?.members ?? []
  const membership = { ...granted, members: known.filter(({ id }) => id !== key.nodeId) }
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
): Promise<{ key: NodeKey; granted: Grant }> => {
  const keyFile = clusterKeyFile(config)
  let cluster = await readConfiguredKey(keyFile)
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
  if (saved !== undefined && !isLeaving) return { key, granted: saved }
  if (cluster !== undefined && (keyFile.isChosen || copies.length === 0 || copies.some(isOfKey))) {
    return { key, granted: certifyBy(cluster, key.nodeId, nowMs) }
  }
  // Without an objection, the store was restored without its node key, and this node cannot certify its new key.
  throw new ClusterKeyError(
    objection?.(key.nodeId) ??
      `the saved certificate is not valid for the key of this node. Run on a member: rollcall cluster invite ${key.nodeId}`,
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

const isValid = async ({ clusterKey, certificate }: Grant, nodeId: NodeId): Promise<boolean> => {
  const check = certificateCheck(clusterKey, nodeId, certificate)
  const [message] = check?.messages ?? []
  if (check === undefined || message === undefined) return false
  return new NativeVerifier().verify(check.publicKey, message, check.signature)
}
