import { join } from 'node:path'
import { CLUSTER_KEY_FILE, loadSeedFile, readSeedFile, SEED_BYTES, wrongLength } from '@rollcall/data'
import { nativeSigner } from '@rollcall/identity/node'
import type { Signer } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import { seedOfPreSharedKey } from './pre-shared-key.ts'

/** Unusable cluster key file. The message says what to do. */
export class ClusterKeyError extends Error {
  constructor(message: string) {
    super(message)
    this.name = 'ClusterKeyError'
  }
}

export interface ClusterKeyFile {
  readonly path: string
  /** The operator configured the file. It then determines the cluster, even if the node belonged to another one. */
  readonly isChosen: boolean
  /** The file is that of `mesh.psk_file`. */
  readonly isPreShared?: true
}

export const clusterKeyFile = ({ mesh, node }: Config): ClusterKeyFile => {
  if (mesh.clusterKeyFile !== '') return { path: mesh.clusterKeyFile, isChosen: true }
  if (mesh.pskFile !== '') return { path: mesh.pskFile, isChosen: true, isPreShared: true }
  return { path: join(node.dataDir, CLUSTER_KEY_FILE), isChosen: false }
}

/** Reads or derives the cluster key. Returns undefined if a file is missing that a node may create. */
export const readConfiguredKey = async ({ path, isPreShared }: ClusterKeyFile): Promise<Signer | undefined> => {
  if (isPreShared !== true) return readClusterKey(path)
  const file = await readSeedFile(path)
  // The value may be the secret itself, so the message does not repeat it.
  if (file === undefined) throw new ClusterKeyError('the file in mesh.psk_file does not exist.')
  const seed = seedOfPreSharedKey(file)
  if (seed !== undefined) return nativeSigner(seed)
  throw new ClusterKeyError(
    `invalid mesh.psk_file ${path}: expected /key/swarm/psk/1.0.0/, /base16/ and 64 hexadecimal digits, a line each.`,
  )
}

/** Reads the cluster key. Returns undefined if the file is missing. */
export const readClusterKey = async (path: string): Promise<Signer | undefined> => {
  const seed = await readSeedFile(path)
  return seed === undefined ? undefined : signerOf(path, seed)
}

/** Creates the key of a new cluster. Nodes that start at the same time with the same file get the same key. */
export const createClusterKey = async (path: string): Promise<Signer> => signerOf(path, (await loadSeedFile(path)).seed)

const signerOf = (path: string, seed: Uint8Array): Signer => {
  if (seed.length === SEED_BYTES) return nativeSigner(seed)
  throw new ClusterKeyError(
    `invalid cluster key ${path}: ${wrongLength(seed)}. Restore it from a copy; no node can join the cluster without it.`,
  )
}
