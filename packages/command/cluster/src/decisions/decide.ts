/** Signs operator decisions with the cluster key and sends them to a node. */

import type { ConfirmationJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import { type Connection, clusterKey, type DataOptions, ForeignKeyError } from '@rollcall/connection'
import {
  type Decision,
  type DecisionKind,
  type JsonObject,
  LIMITS,
  parseSubject,
  type Subject,
  signDecision,
} from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'

const NAMED_MAX = 3

export const subjectsOf = (texts: readonly string[]): readonly Subject[] =>
  texts.map((text) => {
    const subject = parseSubject(text)
    if (subject === undefined)
      throw new UsageError(`invalid id ${text}: expected the complete id of an instance, team, key or node`)
    return subject
  })

/**
 * Signs and sends the decisions, split by the maximum number of subjects. Everything that the subjects signed up to
 * `issuedAtMs` becomes void. Returns how far all of them have spread.
 * @param done says what the decision has done to its subjects, as for `Terminal.change`. It gets their ids, or their number.
 */
export const decideAll = async (
  terminal: Terminal,
  connection: Connection,
  options: DataOptions,
  what: { readonly kind: DecisionKind; readonly subjects: readonly Subject[]; readonly issuedAtMs?: number },
  done: (subjects: string) => string,
): Promise<ConfirmationJson> => {
  const { kind, subjects, issuedAtMs: nowMs = Date.now() } = what
  let spread: ConfirmationJson = {}
  for (let at = 0; at < subjects.length; at += LIMITS.decisionSubjectsMax) {
    const part = subjects.slice(at, at + LIMITS.decisionSubjectsMax)
    const named = subjects.length <= NAMED_MAX ? part.join(', ') : `${part.length} ids from ${part[0]} on`
    spread = await terminal.change(done(named), submitDecision(connection, options, { kind, subjects: part, nowMs }))
  }
  return spread
}

export const submitDecision = async (
  connection: Connection,
  options: DataOptions,
  { nowMs, ...content }: Omit<Decision, 'issuedAtMs'> & { readonly nowMs: number },
): Promise<ConfirmationJson & JsonObject> => {
  const signed = await signDecision(await clusterKey(connection, options), { ...content, issuedAtMs: nowMs })
  try {
    return await connection.client().decide(signed)
  } catch (error) {
    throw error instanceof RollcallError && error.code === 'signature_invalid' ? new ForeignKeyError(error.code) : error
  }
}
