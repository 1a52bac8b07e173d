/** Signs operator decisions with the cluster key and sends them to a node. */
import { RollcallError } from '@rollcall/client'
import { type DecisionKind, LIMITS, parseSubject, type Subject } from '@rollcall/protocol'
import type { DataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT, UsageError } from '../program/failure.ts'
import { withClusterKey } from './cluster-key.ts'

export const subjectsOf = (texts: readonly string[]): readonly Subject[] =>
  texts.map((text) => {
    const subject = parseSubject(text)
    if (subject === undefined)
      throw new UsageError(`invalid id ${text}: expected the complete id of an entity, developer or node`)
    return subject
  })

/**
 * Signs and sends the decisions, split by the maximum number of subjects. Everything that the subjects signed up to
 * `issuedAtMs` becomes void.
 */
export const decideAll = async (
  context: Context,
  options: DataOptions,
  what: { readonly kind: DecisionKind; readonly subjects: readonly Subject[]; readonly issuedAtMs?: number },
): Promise<void> => {
  const { kind, subjects, issuedAtMs: nowMs = context.nowMs() } = what
  const client = context.client()
  await withClusterKey(context, options, async (config, { decide }) => {
    for (let at = 0; at < subjects.length; at += LIMITS.decisionSubjectsMax) {
      const part = subjects.slice(at, at + LIMITS.decisionSubjectsMax)
      try {
        await client.decide(await decide(config, { kind, subjects: part, nowMs }))
      } catch (error) {
        throw error instanceof RollcallError && error.code === 'signature_invalid' ? foreignKey(error) : error
      }
    }
  })
}

const foreignKey = ({ code }: RollcallError): CommandError =>
  new CommandError({
    code,
    exit: EXIT.rejected,
    message:
      'the cluster key on this machine belongs to another cluster. Pass --data DIR, the folder with the cluster.key of this one',
  })
