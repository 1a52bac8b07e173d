/**
 * Looks for a handover at each start, and takes it if it retires the key of the store. The file can stay in place: it then also
 * brings a restored backup up to the present key (C10b, C10e). The file of the new key has a copy, which does the same.
 */

import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { CLUSTER_KEY_FILE, HANDOVER_FILE, KEY_FILE, loadNodeKey, MEMBERSHIP_FILE } from '@rollcall/data'
import { readInputFile } from '@rollcall/identity/node'
import { equalBytes } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import type { ClusterKey } from '../membership/cluster-key.ts'
import { ClusterKeyError, clusterKeyFile, readClusterKey } from '../membership/cluster-key.ts'
import type { MembershipInit } from '../membership/membership.ts'
import { isAmong, type Membership } from '../membership/saved-membership.ts'
import { decodeHandover, HANDOVER_BYTES_MAX, type Handover } from '../rekey/handover-file.ts'
import { takeHandover } from './take-handover.ts'

export interface Found {
  readonly path: string
  readonly bytes: Uint8Array
  readonly handover: Handover
}

/** @param copies of the membership: that of the store, then that of the file. @throws ClusterKeyError, with nothing changed. */
export const followHandover = async (
  init: MembershipInit,
  copies: readonly Membership[],
): Promise<{ readonly copies: readonly Membership[]; readonly retiredKeys: readonly Uint8Array[] }> => {
  const [stored] = copies
  const found = await findHandovers(init.config, stored)
  const lists = [...copies.map((copy) => copy.retiredKeys ?? []), ...found.map(retiredBy)]
  const [retiredKeys = []] = lists.sort((one, other) => other.length - one.length)
  if (stored === undefined) {
    await requireKeyOf(init, found)
    return { copies, retiredKeys }
  }
  const next = found.find((one) => isAmong(retiredBy(one), stored.clusterKey) && !isAmong(retiredKeys, keyOf(one)))
  const foreign = found.find((one) => !isOfCluster(one, stored))
  if (foreign !== undefined)
    throw new ClusterKeyError(
      `${foreign.path} is the handover of another cluster, or of another run of \`rollcall cluster rekey\` than the one that this node has followed. Nothing was changed. If the file is wrong, delete it. If the node has followed the wrong run, move its store and ${MEMBERSHIP_FILE} away, and start it again: it then says how to invite it.`,
    )
  if (next !== undefined) {
    // The file knows the members that have joined since a backup.
    const { members } = copies.at(-1) ?? stored
    return { copies: [await takeHandover(init, next.handover, { ...stored, members })], retiredKeys }
  }
  if (isAmong(retiredKeys, stored.clusterKey))
    throw new ClusterKeyError(
      `the store in ${init.config.node.dataDir} is older than the present cluster key, as after a restore. Copy the latest ${CLUSTER_KEY_FILE} or ${HANDOVER_FILE} into that directory, or move the store away, so that the node fetches everything from its peers.`,
    )
  return { copies: copies.filter((copy) => !isAmong(retiredKeys, copy.clusterKey)), retiredKeys }
}

/** A new node beside a handover belongs to that cluster, and must not create another one. */
const requireKeyOf = async ({ config, invitation }: MembershipInit, found: readonly Found[]): Promise<void> => {
  const [first] = found
  if (first === undefined) return
  const key = invitation?.clusterKey ?? (await readClusterKey(clusterKeyFile(config).path))?.publicKey
  const id = existsSync(join(config.node.dataDir, KEY_FILE))
    ? ` ${(await loadNodeKey(config.node.dataDir)).nodeId}`
    : ''
  if (key === undefined || !isAmong(found.map(keyOf), key))
    throw new ClusterKeyError(
      `this node belongs to no cluster, and has neither the cluster key that ${first.path} names nor an invitation of that key. Give it that key, or start it with the output of \`rollcall cluster invite${id}\` in ROLLCALL_JOIN. To create a new cluster, delete that file.`,
    )
}

export const keyOf = ({ handover }: Found): Uint8Array => handover.clusterKey
export const retiredBy = ({ handover }: Found): readonly Uint8Array[] => handover.first.rekey.retiredKeys

export const isOfCluster = (one: Found, { clusterKey, retiredKeys }: Membership): boolean =>
  isAmong([keyOf(one), ...retiredBy(one)], clusterKey) || isAmong(retiredKeys, keyOf(one))

/** Nodes that share the folder of their key need only one copy. */
const findHandovers = async (config: Config, stored: Membership | undefined): Promise<readonly Found[]> => {
  const folders = [config.node.dataDir, dirname(clusterKeyFile(config).path)]
  const paths = new Set(folders.map((folder) => resolve(join(folder, HANDOVER_FILE))))
  const found = await Promise.all([...paths].map(readHandover))
  const [first, second] = found.filter((one) => one !== undefined)
  const isRival = first && second && !equalBytes(keyOf(first), keyOf(second))
  if (isRival && retiredBy(first).length === retiredBy(second).length)
    throw new ClusterKeyError(`${first.path} and ${second.path} have different keys. Nothing was changed. Delete one.`)
  const files = found.filter((one) => one !== undefined)
  const { path } = clusterKeyFile(config)
  // An invited node need not be able to read the key. Any other reports the failure when it reads the key for itself.
  const [read] = await Promise.allSettled([readClusterKey(path)])
  const inKey = read.status === 'fulfilled' ? await handoverIn(read.value, path) : undefined
  if (stored === undefined || inKey === undefined || !isAmong(retiredBy(inKey), stored.clusterKey)) return files
  return files.every((one) => retiredBy(one).length < retiredBy(inKey).length) ? [...files, inKey] : files
}

/** @param path of the key, for messages. @throws ClusterKeyError if the handover is damaged. */
export const handoverIn = async (key: ClusterKey | undefined, path: string): Promise<Found | undefined> => {
  const bytes = key?.handover()
  if (bytes === undefined) return undefined
  const decoded = await decodeHandover(bytes)
  if (decoded.ok) return { path, bytes, handover: decoded.value }
  throw new ClusterKeyError(
    `invalid cluster key ${path}: its handover is damaged (${decoded.message}). Restore it from a copy.`,
  )
}

export const readHandover = async (path: string): Promise<Found | undefined> => {
  const unusable = (problem: string): never => {
    throw new ClusterKeyError(
      `cannot use the handover ${path}: ${problem}. Nothing was changed. Copy the file again, as the user that runs the node.`,
    )
  }
  // An invited node need not be able to read the folder of the key.
  const file = await stat(path).catch(({ code, message }) =>
    ['ENOENT', 'ENOTDIR', 'EACCES'].includes(code) ? undefined : unusable(message),
  )
  if (file === undefined) return undefined
  if (!file.isFile() || file.size > HANDOVER_BYTES_MAX)
    return unusable(file.isFile() ? 'it is too large' : 'it is no file')
  const bytes = await Promise.try(() => readInputFile(path, HANDOVER_BYTES_MAX / 2 ** 20)).catch(({ message }) =>
    unusable(message),
  )
  const decoded = await decodeHandover(bytes)
  return decoded.ok
    ? { path, bytes, handover: decoded.value }
    : unusable(`it is damaged or incomplete (${decoded.message})`)
}
