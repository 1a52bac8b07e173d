import type { Store, StoreOp } from '@rollcall/core'
import { readTextFile, writeSecretFile } from '@rollcall/identity/node'
import type { KnownPeer } from '@rollcall/mesh-libp2p'
import {
  CERTIFICATE_BYTES,
  decodeWith,
  encode,
  equalBytes,
  jsonProblem,
  LIMITS,
  PUBLIC_KEY_BYTES,
  parseNodeId,
  RETIRED_KEYS_MAX,
  utf8,
} from '@rollcall/protocol'
import { isMultiaddr } from '../config/index.ts'
import { ClusterKeyError } from './cluster-key.ts'
import { ADDRESSES_MAX, readAddresses } from './invitation.ts'

export interface Membership {
  /** Public key of the cluster. */
  readonly clusterKey: Uint8Array
  readonly certificate: Uint8Array
  /** The keys that this one has replaced. The node never goes back to one of them (C10e). */
  readonly retiredKeys?: readonly Uint8Array[]
  /** Nodes to connect to, from the invitation. */
  readonly addresses: readonly string[]
  /** The other members. */
  readonly members: readonly KnownPeer[]
  /** Where the node last listened. Only the file has it, for `cluster invite`, which does not know the node's flags. */
  readonly listen?: string
}

const FORMAT = 1
const MEMBERSHIP_KEY = utf8('membership')
const MEMBERS_KEY = utf8('member_addresses')
const ROW_BYTES_MAX = 64 * 1024

export const isAmong = (keys: readonly Uint8Array[] | undefined, key: Uint8Array): boolean =>
  keys?.some((one) => equalBytes(one, key)) === true

/** @throws ClusterKeyError if the row is damaged. */
export const readStoredMembership = async (store: Pick<Store, 'get'>): Promise<Membership | undefined> => {
  const value = await store.get('meta', MEMBERSHIP_KEY)
  if (value === undefined) return undefined
  const decoded = decodeWith('membership', value, ROW_BYTES_MAX, (reader) => ({
    clusterKey: reader.bytesExactly('cluster key', PUBLIC_KEY_BYTES),
    certificate: reader.bytesExactly('certificate', CERTIFICATE_BYTES),
    addresses: readAddresses(reader),
    ...(reader.hasMore() && {
      retiredKeys: reader.list('retired keys', RETIRED_KEYS_MAX, (items) =>
        items.bytesExactly('key', PUBLIC_KEY_BYTES),
      ),
    }),
  }))
  if (!decoded.ok) throw new ClusterKeyError(`damaged membership in the store: ${decoded.message}`)
  const members = await store.get('meta', MEMBERS_KEY)
  try {
    return { ...decoded.value, members: members === undefined ? [] : membersOf(parseJson(members)) }
  } catch (error) {
    throw new ClusterKeyError(`damaged addresses of members in the store: ${reasonOf(error)}`)
  }
}

/** Returns undefined if the file is missing, and the reason if it is unusable. */
export const readMembershipFile = async (path: string): Promise<Membership | { problem: string } | undefined> => {
  try {
    const text = readTextFile(path)
    const problem = jsonProblem(text)
    if (problem !== undefined) throw new Error(problem)
    const file = fieldsOf(JSON.parse(text))
    if (file.format !== FORMAT) throw new Error(`expected format ${FORMAT}; a newer version may have written it`)
    const addresses = textsOf('addresses', file.addresses)
    if (!addresses.every(isMultiaddr)) throw new Error('invalid addresses')
    return {
      clusterKey: bytesOf('cluster_public_key', file.cluster_public_key, PUBLIC_KEY_BYTES),
      certificate: bytesOf('certificate', file.certificate, CERTIFICATE_BYTES),
      addresses,
      members: membersOf(file.members),
      ...(Array.isArray(file.retired_keys) && {
        retiredKeys: file.retired_keys.map((key) => bytesOf('retired_keys', key, PUBLIC_KEY_BYTES)),
      }),
      ...(typeof file.listen === 'string' && isMultiaddr(file.listen) && { listen: file.listen }),
    }
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'ENOENT'
      ? undefined
      : { problem: reasonOf(error) }
  }
}

export const membershipRows = ({ clusterKey, certificate, addresses, retiredKeys, members }: Membership): StoreOp[] => {
  const own = encode([clusterKey, certificate, addresses, ...(retiredKeys ? [retiredKeys] : [])])
  return [
    { kind: 'put', table: 'meta', key: MEMBERSHIP_KEY, value: own },
    { kind: 'put', table: 'meta', key: MEMBERS_KEY, value: utf8(JSON.stringify(members.slice(0, LIMITS.membersMax))) },
  ]
}

/** Writes both copies, each atomically. The lock of the store keeps other processes from the file. */
export const saveMembership = async (store: Store, path: string, membership: Membership): Promise<void> => {
  const { clusterKey, certificate, addresses } = membership
  const members = membership.members.slice(0, LIMITS.membersMax)
  await store.write(membershipRows(membership), { durable: true })
  const content = {
    format: FORMAT,
    cluster_public_key: Buffer.from(clusterKey).toString('base64url'),
    certificate: Buffer.from(certificate).toString('base64url'),
    addresses,
    members,
    retired_keys: membership.retiredKeys?.map((key) => Buffer.from(key).toString('base64url')),
    listen: membership.listen,
  }
  await writeSecretFile(path, `${JSON.stringify(content, undefined, 2)}\n`, { overwrite: true, isOnlyWriter: true })
}

const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

const parseJson = (bytes: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(bytes))

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> => {
  if (typeof value !== 'object' || value === null) throw new Error('expected a JSON object')
  return { ...value }
}

const bytesOf = (name: string, value: unknown, length: number): Uint8Array => {
  const bytes = new Uint8Array(Buffer.from(typeof value === 'string' ? value : '', 'base64url'))
  if (bytes.length !== length) throw new Error(`invalid ${name}`)
  return bytes
}

const textsOf = (name: string, value: unknown): readonly string[] => {
  if (Array.isArray(value) && value.length <= ADDRESSES_MAX && value.every((item) => typeof item === 'string'))
    return value
  throw new Error(`invalid ${name}`)
}

const membersOf = (value: unknown): readonly KnownPeer[] => {
  if (!Array.isArray(value) || value.length > LIMITS.membersMax) throw new Error('invalid members')
  return value.map(fieldsOf).map((member) => {
    const id = parseNodeId(String(member.id))
    if (id === undefined) throw new Error('invalid id of a member')
    return { id, addresses: textsOf(`addresses of ${id}`, member.addresses) }
  })
}
