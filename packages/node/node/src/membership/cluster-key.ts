import { join } from 'node:path'
import { CLUSTER_KEY_FILE, loadSeedFile, readSeedFile, SEED_BYTES, wrongLength } from '@rollcall/data/files'
import { decodeText, nativeSigner } from '@rollcall/identity/node'
import { base16, fromBase16, isJsonObject, parseJsonObject, type Signer, teamSeed } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'

/** Unusable cluster key file. The message says what to do. */
export class ClusterKeyError extends Error {
  constructor(message: string) {
    super(message)
    this.name = 'ClusterKeyError'
  }
}

export interface ClusterKey extends Signer {
  /** Returns the private key of a team. That of a team which is older than this key cannot derive from it, and is in its file. */
  teamSeed(name: string): Uint8Array
  /** Returns the handover with which this key has replaced another. With it, the key alone opens an older backup. */
  handover(): Uint8Array | undefined
}

export interface ClusterKeyFile {
  readonly path: string
  /** The operator configured the file. It then determines the cluster, even if the node belonged to another one. */
  readonly isChosen: boolean
}

export const clusterKeyFile = ({ mesh, node }: Config): ClusterKeyFile => {
  if (mesh.clusterKeyFile !== '') return { path: mesh.clusterKeyFile, isChosen: true }
  return { path: join(node.dataDir, CLUSTER_KEY_FILE), isChosen: false }
}

/** A handover takes about 40 MiB at the limit of 100,000 rules. */
const FILE_MIB_MAX = 256

/** Reads the cluster key. Returns undefined if the file is missing. */
export const readClusterKey = async (path: string): Promise<ClusterKey | undefined> => {
  const seed = await readSeedFile(path, FILE_MIB_MAX)
  return seed === undefined ? undefined : signerOf(path, seed)
}

/** Creates the key of a new cluster. Nodes that start at the same time with the same file get the same key. */
export const createClusterKey = async (path: string): Promise<ClusterKey> => {
  const { seed } = await loadSeedFile(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EROFS') throw error
    throw new ClusterKeyError(
      `this node belongs to no cluster, and there is no cluster key at ${path}, whose folder is read-only. Put the key there. If nodes do not hold the key, give it to their set-up, \`rollcall cluster init\`, and run that first.`,
    )
  })
  return signerOf(path, seed)
}

const FORMAT = 1

/** Formats the file of a key that replaces another. The first key of a cluster is only its 32 bytes. */
export const formatClusterKey = (
  seed: Uint8Array,
  teams: ReadonlyMap<string, Uint8Array>,
  handover: Uint8Array,
): string => {
  const ofTeams = Object.fromEntries([...teams].map(([name, one]) => [name, base16(one)]))
  const content = { format: FORMAT, cluster_key: base16(seed), team_keys: ofTeams, handover: handover.toBase64() }
  return `${JSON.stringify(content, undefined, 2)}\n`
}

export const clusterKeyOf = (
  seed: Uint8Array,
  teams: ReadonlyMap<string, Uint8Array> = new Map(),
  handover?: string,
): ClusterKey => {
  const signer = nativeSigner(seed)
  return {
    ...signer,
    teamSeed: (name) => teams.get(name) ?? teamSeed(signer, name),
    handover: () => (handover === undefined ? undefined : Buffer.from(handover, 'base64')),
  }
}

const signerOf = (path: string, seed: Uint8Array): ClusterKey => {
  if (seed.length === SEED_BYTES) return clusterKeyOf(seed)
  const text = decodeText(seed) ?? ''
  if (text.includes('"cluster_key"')) return parseClusterKey(path, text)
  throw new ClusterKeyError(
    `invalid cluster key ${path}: ${wrongLength(seed)}. Restore it from a copy; no node can join the cluster without it.`,
  )
}

const parseClusterKey = (path: string, text: string): ClusterKey => {
  const damaged = (problem: string): never => {
    throw new ClusterKeyError(`invalid cluster key ${path}: ${problem}. Restore it from a copy.`)
  }
  const seedOf = (name: string, digits: unknown): Uint8Array => {
    const seed = typeof digits === 'string' ? fromBase16(digits) : undefined
    return seed?.length === SEED_BYTES ? seed : damaged(`${name} is not ${2 * SEED_BYTES} hexadecimal digits`)
  }
  const {
    format,
    cluster_key: own,
    team_keys: teams,
    handover,
  } = parseJsonObject(text) ?? damaged('it is not complete JSON')
  if (format !== FORMAT || !isJsonObject(teams))
    return damaged(`expected format ${FORMAT}; a newer version may have written it`)
  const seeds = Object.entries(teams).map(([name, one]) => [name, seedOf(`the key of the team ${name}`, one)] as const)
  return clusterKeyOf(seedOf('cluster_key', own), new Map(seeds), typeof handover === 'string' ? handover : undefined)
}
