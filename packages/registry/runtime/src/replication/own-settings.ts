/** Tells peers what the file of this node says about access: as fingerprints in each report (P5), and in full on request. */
import type { Log, Mesh, OwnSettings, RegistryState } from '@rollcall/core'
import {
  canonicalJson,
  crc32,
  decodeWith,
  encode,
  formatPolicySettings,
  type Json,
  type NodeId,
  POLICY_LIMITS,
  parsePolicySettings,
  type Report,
  utf8,
} from '@rollcall/protocol'

const TIMEOUT_MS = 2_000
const ANSWER_BYTES_MAX: number = 2 * POLICY_LIMITS.textBytesMax
const ISSUERS_MAX = 64
const KEYS_MAX = 64
const KEY_CHARS_MAX = 64

export const answerOwnSettings = ({ own }: RegistryState): Uint8Array =>
  encode([formatPolicySettings(own.settings), own.keysInFiles, own.unset])

/** Resolves with undefined if the peer is away. */
export const askOwnSettings = async (
  { mesh, log }: { readonly mesh: Mesh; readonly log: Log },
  peer: NodeId,
): Promise<OwnSettings | undefined> => {
  try {
    const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: ANSWER_BYTES_MAX }
    const answer = await mesh.request(peer, '/rollcall/settings/1', new Uint8Array(), options)
    const own = decodeWith('settings', answer, ANSWER_BYTES_MAX, (reader) => {
      const settings = parsePolicySettings(reader.text('settings', ANSWER_BYTES_MAX))
      const keysInFiles = reader.list('issuers', ISSUERS_MAX, (items) => items.text('issuer', ANSWER_BYTES_MAX))
      const unset = reader.hasMore() ? reader.list('unset', KEYS_MAX, (items) => items.text('key', KEY_CHARS_MAX)) : []
      reader.skipRest()
      return { settings, keysInFiles, unset }
    })
    return own.ok ? own.value : undefined
  } catch (error) {
    log.debug('a node did not tell its settings', { peer, error })
    return undefined
  }
}

const known = new WeakMap<RegistryState, Report['access']>()

/** The order of a list does not count. An edge node leaves out `log`, because full nodes log what it passes on. */
export const fingerprintsOfAccess = (state: RegistryState): Report['access'] => {
  const { access, registration, log } = state.own.settings
  const lists: Readonly<Record<string, readonly Json[]>> = {
    'access.issuers': access.issuers.map(({ issuer }) => issuer),
    'access.grants': access.grants,
    'registration.policy': [registration],
    ...(!state.isEdge() && { 'log.calls': [log.calls], 'log.audit': [log.audit] }),
  }
  const fingerprints =
    known.get(state) ??
    Object.entries(lists).map(([key, list]) => [key, crc32(utf8(list.map(canonicalJson).sort().join()))] as const)
  known.set(state, fingerprints)
  return fingerprints
}
