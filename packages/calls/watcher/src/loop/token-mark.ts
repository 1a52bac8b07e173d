/**
 * A watcher writes its proof again with each new token. The audit log then names that token for all of its entries, which is
 * how `rollcall token revoke --remove-instances` finds them.
 */
import { type Clock, type EntityFields, pause, type Token } from '@rollcall/client'
import { base16, CLUSTER_TOKEN_PREFIX, type EntityId, isJsonObject, sha256, utf8 } from '@rollcall/protocol'

const CHECK_MS = 1_000
const MARK_CHARS = 16

/** The tokens of logins change all the time, and are not revoked by that command. */
const clusterTokenIn = async (token: Token | undefined): Promise<string | undefined> => {
  // The next request reports a token that cannot be read.
  const [read] = await Promise.allSettled([(async () => (typeof token === 'function' ? token() : token))()])
  return read.status === 'fulfilled' && read.value?.startsWith(CLUSTER_TOKEN_PREFIX) ? read.value : undefined
}

/** The mark differs for each entry, so that it does not tell readers which token wrote it. */
export const withTokenMark = async (
  fields: EntityFields,
  id: EntityId,
  token: Token | undefined,
): Promise<EntityFields> => {
  const proof = fields.watcher_proof
  if (!isJsonObject(proof)) return fields
  const text = await clusterTokenIn(token)
  if (text === undefined) return fields
  return { ...fields, watcher_proof: { ...proof, token_mark: base16(sha256(utf8(id + text))).slice(0, MARK_CHARS) } }
}

/** Calls `onChange` when one token of the cluster has replaced another, until the signal aborts. */
export const followToken = async (
  token: Token | undefined,
  clock: Clock,
  signal: AbortSignal,
  onChange: () => void,
): Promise<void> => {
  let last = typeof token === 'function' ? await clusterTokenIn(token) : undefined
  while (last !== undefined) {
    await pause(clock, CHECK_MS, signal)
    if (signal.aborted) return
    const text: string = (await clusterTokenIn(token)) ?? last
    if (text !== last) onChange()
    last = text
  }
}
