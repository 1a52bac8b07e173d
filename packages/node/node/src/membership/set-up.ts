/**
 * Does for a data directory what a starting node does with the cluster key, so that the node never needs to see that key (C11).
 * It does not open the store of a member, because Compose repeats the set-up while nodes run.
 */
import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { createStore, HANDOVER_FILE, KEY_FILE, loadNodeKey, MEMBERSHIP_FILE } from '@rollcall/data'
import { writeSecretFile } from '@rollcall/identity/node'
import { equalBytes, type NodeId } from '@rollcall/protocol'
import { startError } from '../start-error.ts'
import { isValid } from './certificate.ts'
import { type ClusterKey, ClusterKeyError, clusterKeyFile, createClusterKey, readClusterKey } from './cluster-key.ts'
import { type Found, handoverIn, isOfCluster, keyOf, readHandover, retiredBy } from './follow-handover.ts'
import { establishMembership, type MembershipInit } from './membership.ts'
import { isAmong, type Membership, readMembershipFile } from './saved-membership.ts'

export interface SetUpNode {
  readonly dataDir: string
  readonly nodeId: NodeId
  /** False if it was a member before. */
  readonly isAdmitted: boolean
  readonly gotHandover: boolean
}

export interface SetUp {
  readonly keyFile: string
  readonly key: 'created' | 'present' | 'missing' | 'retired'
  readonly nodes: readonly SetUpNode[]
}

interface Folder {
  readonly dataDir: string
  readonly saved: Membership | undefined
  readonly nodeId: NodeId | undefined
  readonly isMember: boolean
  /** The node has started before, so its store has a copy of its membership. */
  readonly hasRun: boolean
}

type SetUpInit = Pick<MembershipInit, 'config' | 'nowMs' | 'log'>

/** @throws ClusterKeyError */
export const setUpNodes = async (init: SetUpInit, dataDirs: readonly string[]): Promise<SetUp> => {
  const file = clusterKeyFile(init.config)
  const folders = await Promise.all(dataDirs.map(readFolder))
  requireDistinct(folders, file.path)
  const found = await readClusterKey(file.path)
  const handover = (await readHandover(join(dirname(file.path), HANDOVER_FILE))) ?? (await handoverIn(found, file.path))
  const isNew = found === undefined && handover === undefined && dataDirs.every(isUnused)
  const retiredKeys = [
    ...folders.flatMap(({ saved }) => saved?.retiredKeys ?? []),
    ...(handover ? retiredBy(handover) : []),
  ]
  const isRetired = found !== undefined && isAmong(retiredKeys, found.publicKey)
  const key = isNew ? await createClusterKey(file.path) : isRetired ? undefined : found
  for (const folder of folders) await requireOneCluster(folder, handover, key && { ...key, path: file.path })
  const stranger = folders.find(({ isMember, hasRun }) => !isMember && !hasRun)
  if (key === undefined && stranger !== undefined)
    throw new ClusterKeyError(
      `the node in ${stranger.dataDir} must be admitted, but the cluster key at ${file.path} ${isRetired ? 'was replaced' : 'is missing'}. Nothing was changed. Put the present key there.`,
    )
  const nodes: SetUpNode[] = []
  for (const folder of folders) {
    const { dataDir, isMember } = folder
    const isAdmitted = !isMember && key !== undefined
    if (isAdmitted) await admit(init, dataDir)
    const { nodeId } = await loadNodeKey(dataDir)
    const gotHandover = handover !== undefined && (await passOn(handover, folder))
    nodes.push({ dataDir, nodeId, isAdmitted, gotHandover })
  }
  return { keyFile: file.path, key: isNew ? 'created' : isRetired ? 'retired' : key ? 'present' : 'missing', nodes }
}

/** Takes the first steps of a start, so a restored store meets the same checks as at a node that has the key. */
const admit = async ({ config: given, nowMs, log }: SetUpInit, dataDir: string): Promise<void> => {
  const { path, isChosen } = clusterKeyFile(given)
  const mesh = isChosen ? given.mesh : { ...given.mesh, clusterKeyFile: path }
  const config = { ...given, mesh, node: { ...given.node, dataDir } }
  const store = createStore(join(dataDir, 'store'), undefined, log)
  try {
    await mkdir(dataDir, { recursive: true, mode: 0o700 })
    await store.open()
    await establishMembership({ config, store, invitation: undefined, nowMs, log }).finally(() => store.close())
  } catch (error) {
    throw error instanceof ClusterKeyError
      ? error
      : new ClusterKeyError(startError('data directory', error, config).message)
  }
}

const isUnused = (dataDir: string): boolean =>
  ![KEY_FILE, MEMBERSHIP_FILE, HANDOVER_FILE, 'store'].some((name) => existsSync(join(dataDir, name)))

const readFolder = async (dataDir: string): Promise<Folder> => {
  const file = await readMembershipFile(join(dataDir, MEMBERSHIP_FILE))
  const saved = file === undefined || 'problem' in file ? undefined : file
  const nodeId = existsSync(join(dataDir, KEY_FILE)) ? (await loadNodeKey(dataDir)).nodeId : undefined
  const isMember = nodeId !== undefined && saved !== undefined && (await isValid(saved, nodeId))
  return { dataDir, saved, nodeId, isMember, hasRun: nodeId !== undefined && existsSync(join(dataDir, 'store')) }
}

const requireDistinct = (folders: readonly Folder[], keyFile: string): void => {
  const seen = new Map<string, string>()
  for (const { dataDir, nodeId } of folders) {
    const path = resolve(dataDir)
    if (path === resolve(dirname(keyFile)))
      throw new ClusterKeyError(
        `${dataDir} is the folder of the cluster key, so its node would hold that key. Give the key a folder of its own.`,
      )
    const twin = seen.get(nodeId ?? path)
    if (twin !== undefined)
      throw new ClusterKeyError(
        `${twin} and ${dataDir} are the same node. Name each directory once, and give a new node an empty one.`,
      )
    seen.set(nodeId ?? path, dataDir)
  }
}

const requireOneCluster = async (
  { dataDir, saved }: Folder,
  handover: Found | undefined,
  key: (ClusterKey & { readonly path: string }) | undefined,
): Promise<void> => {
  if (saved !== undefined && handover !== undefined && !isOfCluster(handover, saved))
    throw new ClusterKeyError(
      `${handover.path} is the handover of another cluster, or of another run of \`rollcall cluster rekey\` than the one that the node in ${dataDir} has followed. Nothing was changed. Put the right file there, or delete it.`,
    )
  const expected = [saved?.clusterKey ?? [], handover ? keyOf(handover) : []].flat()
  if (key === undefined || expected.length === 0 || isAmong(expected, key.publicKey)) return
  // A handover that is too large for a Secret is copied straight into the directory.
  const own = await readHandover(join(dataDir, HANDOVER_FILE))
  if (own === undefined || !equalBytes(keyOf(own), key.publicKey))
    throw new ClusterKeyError(
      `${key.path} is not the cluster key of the node in ${dataDir}. Nothing was changed. To replace the key, run \`rollcall cluster rekey\` with the old one, and put both files of that run into ${dirname(key.path)}.`,
    )
}

/** Returns true if it wrote the file. A node that has the new key needs it only for a restore, and may hold a later one. */
const passOn = async (handover: Found, { dataDir, saved }: Folder): Promise<boolean> => {
  const overwrite = saved !== undefined && isAmong(retiredBy(handover), saved.clusterKey)
  return writeSecretFile(join(dataDir, HANDOVER_FILE), handover.bytes, { overwrite })
}
