/** Chooses the approvals of a service that outlast a new one (Q5c). The others end, so that a rollback needs approval again. */
import { skillOfFingerprint } from '@rollcall/protocol'
import type { Waiting } from './approvals.ts'

type Known = Pick<Waiting, 'kind' | 'name' | 'fingerprint' | 'own'>

export interface Situation {
  /** Fingerprints, before the new approval. */
  readonly approved: readonly string[]
  readonly added: readonly Known[]
  readonly running: readonly Known[]
  /** Of the instance that has stopped last. */
  readonly stopped: readonly Known[]
  /** What this node remembers of the service, the latest first. */
  readonly earlier: readonly Known[]
  /** Each instance that runs has listed its skills. */
  readonly hasAllSkills: boolean
}

export const keptApprovals = (situation: Situation): readonly string[] => {
  const { approved, added, running, stopped, hasAllSkills } = situation
  const present = new Set([...running, ...stopped].map(fingerprintIn))
  const passing = new Set([...approved, ...added.map(fingerprintIn)])
  const waiting = running.filter(({ fingerprint }) => !passing.has(fingerprint))
  const waitingSkills = new Set(waiting.map(({ fingerprint }) => skillOfFingerprint(fingerprint)))
  const replaced = predecessorsOf(
    waiting.filter(({ kind }) => kind !== 'skill'),
    present,
    situation,
  )
  // No record has a skill or the tool of one caller, so an approval of something else cannot tell whether those still run.
  const dropsSkills = hasAllSkills && added.some(({ kind }) => kind === 'skill')
  const dropsOthers = added.some(({ kind, own }) => kind !== 'skill' && own === undefined)
  return approved.filter((fingerprint) => {
    if (present.has(fingerprint)) return true
    const skill = skillOfFingerprint(fingerprint)
    return skill === undefined ? !dropsOthers || replaced.has(fingerprint) : !dropsSkills || waitingSkills.has(skill)
  })
}

/** Returns the fingerprint of the latest approved version of each tool or text that waits. */
const predecessorsOf = (
  waiting: readonly Known[],
  present: ReadonlySet<string>,
  { approved, earlier }: Situation,
): ReadonlySet<string> => {
  const fingerprints = new Set(approved)
  const versions = earlier.filter(({ fingerprint }) => fingerprints.has(fingerprint))
  const byName = Map.groupBy(versions, titleOf)
  const found = waiting.flatMap((one) => byName.get(titleOf(one))?.[0]?.fingerprint ?? [])
  if (found.length === waiting.length) return new Set(found)
  // The rest is new, or older than the history of this node. Any approval that it cannot name may then be a predecessor. The limit
  // keeps those from piling up behind a new tool that is never approved.
  const named = new Set([...present, ...versions.map(fingerprintIn)])
  const unnamed = approved.filter((one) => !named.has(one) && skillOfFingerprint(one) === undefined)
  return new Set([...found, ...unnamed.slice(0, 2 * present.size)])
}

const titleOf = ({ kind, name }: Known): string => `${kind} ${name}`

const fingerprintIn = ({ fingerprint }: Known): string => fingerprint
