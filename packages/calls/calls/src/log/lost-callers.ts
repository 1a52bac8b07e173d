/** Names those who have lately called a service, and whom its rules now refuse. The first `allow` closes it to all others. */
import { decideByPolicy, policyOf, type Target, titleOfScope } from '@rollcall/access'
import type { Clock, Registry } from '@rollcall/core'
import { tokenIdIn } from '@rollcall/protocol'
import { PAGE_MAX } from './line.ts'
import type { MergedLog } from './merge.ts'

const DAYS = 7
const NAMED_MAX = 10
/** The rule is already stored, so a node that hangs must not hold up the answer for long. */
const WAIT_MS = 2_000

/** Returns warnings. */
export const lostCallers = async (
  { registry, clock }: { readonly registry: Registry; readonly clock: Clock },
  log: MergedLog,
  target: Target,
): Promise<readonly string[]> => {
  const { found } = target
  if (found?.developerId === undefined) return []
  const sinceMs = clock.wallMs() - DAYS * 86_400_000
  const late = Promise.withResolvers<undefined>()
  const cancel = clock.schedule(WAIT_MS, () => late.resolve(undefined))
  const read = await Promise.race([
    log.latest({ team: found.developerId, name: found.name, sinceMs, limit: PAGE_MAX }),
    late.promise,
  ])
  cancel()
  if (read === undefined)
    return [`the log of calls was too slow to say who loses access; see \`rollcall audit log --calls\``]
  const policy = policyOf(registry, target)
  const lost = new Set<string>()
  for (const { subject, note, tool, outcome, teams: logged } of read.lines) {
    // Lines of release 0.5.0 have no teams.
    const ids = logged ?? registry.cluster.tokens.get(tokenIdIn(subject) ?? '')?.teams
    if (outcome === 'forbidden' || ids === undefined) continue
    const teams = registry.cluster.teams.list().flatMap(({ id, name }) => (ids.includes(id) ? name : []))
    if (!decideByPolicy(policy, teams, undefined, tool).ok)
      lost.add(`${note || subject} (${teams.join(', ') || 'no team'})`)
  }
  if (lost.size === 0) return []
  const more = lost.size > NAMED_MAX ? ` and ${lost.size - NAMED_MAX} more` : ''
  return [
    `these have called ${titleOfScope(target)} in the last ${DAYS} days, and such calls are now refused: ${[...lost].slice(0, NAMED_MAX).join(', ')}${more}`,
  ]
}
