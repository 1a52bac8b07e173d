/** Creates a new cluster key, and signs with it all that a review has kept (C10a). */
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import {
  type Decision,
  type DeveloperId,
  developerIdOf,
  issueCertificate,
  nodeIdOf,
  parseNodeId,
  RETIRED_KEYS_MAX,
  signDecision,
  signRule,
} from '@rollcall/protocol'
import { formatClusterKey } from '../membership/cluster-key.ts'
import { digitsOf, encodeHandover } from '../rekey/handover-file.ts'
import type { Review } from '../rekey/review.ts'

export { CLUSTER_KEY_FILE, HANDOVER_FILE } from '@rollcall/data'

export interface HandoverOptions {
  readonly teamSeeds: ReadonlyMap<string, Uint8Array>
  readonly carriesOver: boolean
  readonly nowMs: number
}

/** Returns the contents of the two files. */
export const makeHandover = (
  review: Review,
  options: HandoverOptions,
): { readonly key: string; readonly handover: Uint8Array } => {
  const [{ held, kept }, { nowMs }, seed] = [review, options, generateSeed()]
  const key = nativeSigner(seed)
  // Only members sign rules. This one exists for the length of this function.
  const scribe = nativeSigner(generateSeed())
  const member = { ...scribe, certificate: issueCertificate(key, nodeIdOf(scribe.publicKey), nowMs) }
  const seen = [...held.decisions.all(), ...held.rules].map(({ id }) => id)
  const handover = encodeHandover(key, {
    certificates: new Map(kept.nodes.map((id) => [id, issueCertificate(key, id, nowMs)])),
    decisions: decisionsOf(review, options).map((decision) => signDecision(key, decision)),
    rules: kept.rules.map((rule) => signRule(member, rule, [])),
    // A node that is behind holds changes that others have replaced.
    seen: new Set([...seen, ...held.rules.flatMap(({ replaces }) => replaces)].map(digitsOf)),
  })
  return { key: formatClusterKey(seed, options.teamSeeds, handover), handover }
}

/** Those that are kept keep their dates, on which removals and the age of tokens depend. */
const decisionsOf = (
  { clusterKey, items, held, kept }: Review,
  { carriesOver, nowMs }: HandoverOptions,
): Decision[] => {
  const now = { issuedAtMs: nowMs, subjects: [] }
  const retiredKeys = [clusterKey, ...(held.decisions.rekey?.retiredKeys ?? [])].slice(0, RETIRED_KEYS_MAX)
  const hasPolicy = kept.decisions.some(({ policy }) => policy !== undefined)
  const earlierPolicies = hasPolicy ? held.decisions.policies.current.map(({ id }) => id) : []
  const leftOut = items.filter(({ isKept }) => !isKept)
  return [
    { ...now, kind: 'rekey', rekey: { retiredKeys, carriesOver, earlierPolicies } },
    ...kept.decisions.map((one) => (one.policy ? { ...one, policy: { ...one.policy, replaces: [] } } : one)),
    ...kept.tokens
      .filter(({ child }) => child === undefined)
      .map((grant): Decision => ({ kind: 'grant', issuedAtMs: grant.createdAtMs, subjects: [], grant })),
    // Watchers then delete the accounts of those tokens, and nodes stop missing those members.
    ...leftOut.flatMap(({ kind, id }): Decision[] => {
      const node = kind === 'node' ? parseNodeId(id) : undefined
      if (node !== undefined) return [{ ...now, kind: 'remove', subjects: [node] }]
      // The rules have the revocations of children.
      return kind === 'token' && held.decisions.tokens.get(id)?.child === undefined
        ? [{ ...now, kind: 'revoke', tokenId: id }]
        : []
    }),
    // The key of a developer that is no team needs no token.
    ...held.decisions.teams
      .list()
      .filter(({ id }) => !kept.decisions.some(({ team }) => team?.id === id))
      .map(({ id }): Decision => ({ ...now, kind: 'remove', subjects: [id] })),
  ]
}

/** Returns the private keys of the teams that one of the candidates has, and the names of the other teams. */
export const findTeamSeeds = (
  { kept }: Review,
  candidatesOf: (team: string) => readonly Uint8Array[],
): { readonly seeds: ReadonlyMap<string, Uint8Array>; readonly missing: readonly string[] } => {
  // The decisions come oldest first, so a team that was created again under its name replaces the earlier one.
  const ids = new Map<string, DeveloperId>(kept.decisions.flatMap(({ team }) => (team ? [[team.name, team.id]] : [])))
  const seeds = new Map<string, Uint8Array>()
  for (const [name, id] of ids) {
    const seed = candidatesOf(name).find((one) => developerIdOf(nativeSigner(one).publicKey) === id)
    if (seed !== undefined) seeds.set(name, seed)
  }
  return { seeds, missing: [...ids.keys()].filter((name) => !seeds.has(name)) }
}
