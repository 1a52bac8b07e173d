/** The keys of a managed team, and the text that carries its key beside a token (P6). */

import { fail, ok, type Result } from '../errors/result.ts'
import { crc32 } from '../signing/crc32.ts'
import type { Signer } from '../signing/crypto.ts'
import { sha256 } from '../signing/sha256.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'
import { base16, fromBase16, utf8 } from '../text/text.ts'
import { CLUSTER_TOKEN_PREFIX } from './grant.ts'

/** What `rollcall team token` prints. */
export interface TeamToken {
  /** The only part that goes to a node. */
  readonly token: string
  readonly team: string
  /** Private key of the team. */
  readonly seed: Uint8Array
}

// Ed25519 signatures are deterministic, so the hash of one that is never shown is a key that only the signer can compute.

export const teamSeed = (cluster: Signer, team: string): Uint8Array =>
  sha256(cluster.sign(signedBytes(DOMAINS.team_key, team)))

/** Returns the key with which all holders of a team's key sign the instances of one service. */
export const instancesSeed = (team: Signer, service: string): Uint8Array =>
  sha256(team.sign(signedBytes(DOMAINS.instances_key, service)))

const TEAM_TOKEN = /^(([\w-]+)\.([a-z0-9-]+)\.([0-9a-f]{64}))([0-9a-f]{8})$/

const checksumOf = (text: string): string => crc32(utf8(text)).toString(16).padStart(8, '0')

/** Formats token, team and key with dots between them, and a CRC-32 at the end. */
export const formatTeamToken = ({ token, team, seed }: TeamToken): string => {
  const text = `${token}.${team}.${base16(seed)}`
  return text + checksumOf(text)
}

/** Returns the part of a token that a node may see. */
export const withoutTeamKey = (text: string): string => {
  const end = text.startsWith(CLUSTER_TOKEN_PREFIX) ? text.indexOf('.') : -1
  return end < 0 ? text : text.slice(0, end)
}

/** Succeeds with undefined for a token that has no key. No message contains the text. */
export const parseTeamToken = (text: string): Result<TeamToken | undefined> => {
  if (withoutTeamKey(text) === text) return ok(undefined)
  const [, checked = '', token = '', team = '', seed = '', checksum] = TEAM_TOKEN.exec(text) ?? []
  return checksum === checksumOf(checked)
    ? ok({ token, team, seed: fromBase16(seed) })
    : fail('validation_failed', 'the token of the team is incomplete or was changed; copy all of it')
}
