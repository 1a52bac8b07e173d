import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { MEMBERSHIP_FILE } from '@rollcall/data'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { issueCertificate, type NodeId, nodeIdOf } from '@rollcall/protocol'
import type { Config } from '../config/index.ts'
import { ClusterKeyError } from './cluster-key.ts'
import { ADDRESSES_MAX, formatInvitation, parseInvitation } from './invitation.ts'
import { requireClusterKey } from './required-key.ts'
import { readMembershipFile } from './saved-membership.ts'

export interface InviteOptions {
  /** Id of an existing node. Default: the invitation creates a new node key. */
  readonly nodeId?: NodeId
  /** Multiaddrs of this node for the new one. Default: the configured ones, or those of all network interfaces. */
  readonly addresses?: readonly string[]
  readonly nowMs: number
}

export interface Invited {
  readonly nodeId: NodeId
  readonly invitation: string
  readonly addresses: readonly string[]
  readonly clusterKey: Uint8Array
}

/**
 * Creates an invitation with a signed certificate. Works while the node is stopped and changes nothing on it. @throws
 * ClusterKeyError if this machine does not have the cluster key, or if no node could use the invitation.
 */
export const invite = async (config: Config, options: InviteOptions): Promise<Invited> => {
  const cluster = await requireClusterKey(config)
  const seed = options.nodeId === undefined ? generateSeed() : undefined
  const nodeId = options.nodeId ?? nodeIdOf(nativeSigner(seed ?? new Uint8Array()).publicKey)
  const certificate = issueCertificate(cluster, nodeId, options.nowMs)
  const addresses = options.addresses ?? ownAddresses(config)
  const invitation = formatInvitation({ seed, certificate, clusterKey: cluster.publicKey, addresses, decisions: [] })
  const read = parseInvitation(invitation)
  if (!read.ok) throw new ClusterKeyError(`an invitation holds at most ${ADDRESSES_MAX} addresses: ${read.message}`)
  return { nodeId, invitation, addresses, clusterKey: cluster.publicKey }
}

/** Replaces `mesh.listen` by the address at which the node of this data directory listens, or last did. */
export const withActualListen = async (config: Config): Promise<Config> => {
  const saved = await readMembershipFile(join(config.node.dataDir, MEMBERSHIP_FILE))
  const listen = saved !== undefined && 'listen' in saved ? saved.listen : undefined
  return listen === undefined ? config : { ...config, mesh: { ...config.mesh, listen } }
}

/** Lists the addresses at which other machines can reach this node. */
const ownAddresses = ({ mesh }: Config): readonly string[] => {
  if (mesh.announce.length > 0) return mesh.announce
  const [all, rest] = /^\/(?:ip4\/0\.0\.0\.0|ip6\/::)(\/.*)/.exec(mesh.listen) ?? []
  if (all === undefined) return [mesh.listen]
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  // A server on :: accepts IPv4 too. A link-local address is useless without its interface.
  const outside = interfaces.filter(
    ({ family, internal, scopeid }) => !internal && (family === 'IPv4' || (all.startsWith('/ip6') && scopeid === 0)),
  )
  return outside.slice(0, ADDRESSES_MAX).map(({ family, address }) => `/ip${family.at(-1)}/${address}${rest}`)
}
