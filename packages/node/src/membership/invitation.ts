/**
 * Invitation of a new node to a cluster, as one line of text. It contains no secret of the cluster but the private key
 * of the new node, so only that machine may receive it.
 */

import { SEED_BYTES } from '@rollcall/data'
import { CERTIFICATE_BYTES, decodeWith, encode, PUBLIC_KEY_BYTES, type Reader, type Result } from '@rollcall/protocol'
import { isMultiaddr } from '../config/index.ts'

export interface Invitation {
  /** Seed of the new node's key. Undefined if the invited node already has a key. */
  readonly seed: Uint8Array | undefined
  readonly certificate: Uint8Array
  /** Public key of the cluster. */
  readonly clusterKey: Uint8Array
  /** Multiaddrs of members. */
  readonly addresses: readonly string[]
}

const INVITATION_BYTES_MAX = 4_096
export const ADDRESSES_MAX = 16
const ADDRESS_CHARS_MAX = 300

export const formatInvitation = ({ seed, certificate, clusterKey, addresses }: Invitation): string =>
  Buffer.from(encode([seed ?? null, certificate, clusterKey, addresses])).toString('base64url')

/** Parses an invitation. Fails with `malformed` if the text is incomplete. */
export const parseInvitation = (text: string): Result<Invitation> =>
  decodeWith('invitation', new Uint8Array(Buffer.from(text.trim(), 'base64url')), INVITATION_BYTES_MAX, (reader) => ({
    seed: reader.optional(() => reader.bytesExactly('seed', SEED_BYTES)),
    certificate: reader.bytesExactly('certificate', CERTIFICATE_BYTES),
    clusterKey: reader.bytesExactly('cluster key', PUBLIC_KEY_BYTES),
    addresses: readAddresses(reader),
  }))

export const readAddresses = (reader: Reader): string[] =>
  reader.list('addresses', ADDRESSES_MAX, (items) =>
    items.parsed('address', ADDRESS_CHARS_MAX, (text) => (isMultiaddr(text) ? text : undefined)),
  )
