/**
 * Invitation of a new node to a cluster, as one line of text. It contains no secret of the cluster but the private key
 * of the new node, so only that machine may receive it.
 */

import type { Cluster, Log } from '@rollcall/core'
import { SEED_BYTES } from '@rollcall/data/files'
import {
  CERTIFICATE_BYTES,
  decodeWith,
  encode,
  equalBytes,
  LIMITS,
  PUBLIC_KEY_BYTES,
  type Reader,
  type Result,
} from '@rollcall/protocol'
import { isMultiaddr } from '../config/index.ts'

export interface Invitation {
  /** Seed of the new node's key. Undefined if the invited node already has a key. */
  readonly seed: Uint8Array | undefined
  readonly certificate: Uint8Array
  /** Public key of the cluster. */
  readonly clusterKey: Uint8Array
  /** Multiaddrs of members. */
  readonly addresses: readonly string[]
  /** What the cluster key has decided before any node ran, such as the first admin token (C12). */
  readonly decisions: readonly Uint8Array[]
}

const INVITATION_BYTES_MAX = 65_536
const DECISIONS_MAX = 16
export const ADDRESSES_MAX = 16
const ADDRESS_CHARS_MAX = 300

export const formatInvitation = ({ seed, certificate, clusterKey, addresses, decisions }: Invitation): string =>
  Buffer.from(
    encode([seed ?? null, certificate, clusterKey, addresses, ...(decisions.length > 0 ? [decisions] : [])]),
  ).toString('base64url')

/** Parses an invitation. Fails with `malformed` if the text is incomplete. */
export const parseInvitation = (text: string): Result<Invitation> =>
  decodeWith('invitation', new Uint8Array(Buffer.from(text.trim(), 'base64url')), INVITATION_BYTES_MAX, (reader) => ({
    seed: reader.optional(() => reader.bytesExactly('seed', SEED_BYTES)),
    certificate: reader.bytesExactly('certificate', CERTIFICATE_BYTES),
    clusterKey: reader.bytesExactly('cluster key', PUBLIC_KEY_BYTES),
    addresses: readAddresses(reader),
    decisions: reader.hasMore()
      ? reader.list('decisions', DECISIONS_MAX, (items) => items.bytes('decision', LIMITS.decisionBytesMax))
      : [],
  }))

/** Runs at each start, and a repeated decision changes nothing. Those of a key that was replaced no longer count. */
export const takeDecisions = async (
  invitation: Invitation | undefined,
  { clusterKey }: Pick<Invitation, 'clusterKey'>,
  cluster: Pick<Cluster, 'decide'>,
  log: Log,
): Promise<void> => {
  if (invitation === undefined || !equalBytes(invitation.clusterKey, clusterKey)) return
  for (const decision of invitation.decisions) {
    const taken = await cluster.decide(decision)
    if (!taken.ok) log.warn(`a decision of the invitation was not taken: ${taken.message}`)
  }
}

export const readAddresses = (reader: Reader): string[] =>
  reader.list('addresses', ADDRESSES_MAX, (items) =>
    items.parsed('address', ADDRESS_CHARS_MAX, (text) => (isMultiaddr(text) ? text : undefined)),
  )
