/**
 * Private key of a node: an Ed25519 seed of 32 bytes in `<data_dir>/node.key`. The node id is derived from it. The node
 * creates the file once and never replaces it.
 */
import { join } from 'node:path'
import { nativeSigner } from '@rollcall/identity/node'
import { equalBytes, type NodeId, nodeIdOf, type Signer } from '@rollcall/protocol'
import { loadSeedFile, SEED_BYTES, type SeedFile, wrongLength } from './seed-file.ts'

export const KEY_FILE = 'node.key'

export interface NodeKey extends SeedFile {
  readonly signer: Signer
  readonly nodeId: NodeId
}

/** Unusable key file. The message says what to do. */
export class NodeKeyError extends Error {
  constructor(message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'NodeKeyError'
  }
}

/**
 * Reads the key of the node in `dataDir`. Creates the directory and the key at the first start, from `invitedSeed` if
 * given. @throws NodeKeyError if the directory is unusable, the file is not a key, or the invitation is for another node.
 */
export const loadNodeKey = async (dataDir: string, invitedSeed?: Uint8Array): Promise<NodeKey> => {
  const path = join(dataDir, KEY_FILE)
  const file = await loadSeedFile(path, invitedSeed).catch((error: Error) => {
    throw new NodeKeyError(`cannot use data directory ${dataDir}: ${error.message}`, { cause: error })
  })
  if (file.seed.length !== SEED_BYTES) {
    throw new NodeKeyError(
      `invalid node key ${path}: ${wrongLength(file.seed)}. Restore it from a backup; a new key changes the identity of this node.`,
    )
  }
  const signer = nativeSigner(file.seed)
  const nodeId = nodeIdOf(signer.publicKey)
  if (invitedSeed !== undefined && !equalBytes(file.seed, invitedSeed)) {
    throw new NodeKeyError(
      `the invitation is not for the node in ${dataDir}. Use an empty data directory, or create an invitation for this node: rollcall cluster invite ${nodeId}`,
    )
  }
  return { ...file, signer, nodeId }
}
