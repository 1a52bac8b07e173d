import { hash } from 'node:crypto'
import { type Clock, type Cluster, type ClusterToken, holder, type Principal } from '@rollcall/core'
import { type TokenSource, UNKNOWN_TOKEN } from '@rollcall/http'
import type { Failure } from '@rollcall/protocol'
import { CLUSTER_TOKEN_PREFIX, fail, ok, type Result } from '@rollcall/protocol'

const cannotCheck = (reason: string): Failure => fail('node_not_ready', `cannot check the token: ${reason}`)

/** Accepts the tokens that the cluster key has signed, and their children. */
export const clusterTokens = (
  cluster: Pick<Cluster, 'tokens' | 'readiness' | 'knowsRevocations'>,
  clock: Clock,
): TokenSource => {
  const holders = new WeakMap<ClusterToken, Result<Principal>>()
  const holderOf = (token: ClusterToken): Result<Principal> => {
    const { id, note, scopes, teams, tools, expiresAtMs } = token
    const known =
      holders.get(token) ??
      ok(
        holder({
          subject: `token:${id}`,
          note,
          scopes,
          teams,
          ...(tools && { tools }),
          ...(expiresAtMs && { expiresAtMs }),
        }),
      )
    holders.set(token, known)
    return known
  }
  return {
    check(text) {
      if (!text.startsWith(CLUSTER_TOKEN_PREFIX)) return undefined
      // Several times faster than `hashOfToken`, which also runs in browsers.
      const token = cluster.tokens.find(hash('sha256', text))
      if (token === undefined) {
        // A node that is catching up may not have the token yet. Its clients should try another node.
        const readiness = cluster.readiness('reads')
        return readiness.ready ? UNKNOWN_TOKEN : cannotCheck(readiness.reason)
      }
      const { id, expiresAtMs, replacedBy, child } = token
      if (cluster.tokens.isRevoked(id)) {
        const cause = child && cluster.tokens.isRevoked(child.parentId) ? ` with its parent ${child.parentId}` : ''
        return fail('unauthenticated', `the token ${id} was revoked${cause}`)
      }
      if (expiresAtMs !== undefined && expiresAtMs <= clock.wallMs()) {
        const successor = replacedBy ? `; the token ${replacedBy.id} has replaced it` : ''
        return fail('unauthenticated', `the token ${id} expired at ${new Date(expiresAtMs).toISOString()}${successor}`)
      }
      cluster.tokens.noteUse(token)
      if (cluster.knowsRevocations()) return holderOf(token)
      const readiness = cluster.readiness('reads')
      return cannotCheck(readiness.ready ? 'this node has not yet synced with the cluster' : readiness.reason)
    },
  }
}
