/** What all changes of rules and approvals share. */
import type { Received, RuleOutcomeSchema } from '@rollcall/answers'
import { request } from './api.ts'
import { useLive } from './live.ts'
import { actsFor, isAdmin } from './login.tsx'

export type Outcome = Received<typeof RuleOutcomeSchema> & {
  readonly warnings?: readonly string[]
  readonly unmatched?: string
}

/** An edge node changes no rule. @param team undefined for what only an admin may change. */
export const useMayChange = (team?: string): boolean => {
  const isFull = useLive().cluster?.nodes.some(({ self, mode }) => self && mode === 'edge') !== true
  return isFull && (isAdmin() || (team !== undefined && actsFor(team)))
}

export const send = <T = unknown>(method: 'POST' | 'PUT', path: string, body: object): Promise<T & Outcome> =>
  request(path, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })

/** Adds the reservations of the node to the sentence `done`. */
export const outcomeText = (
  done: string,
  { unconfirmed, stored = 1, full_nodes: all = 1, warnings = [] }: Outcome,
): string => {
  const late = `${unconfirmed.join(', ')} did not confirm the change, and may go by the earlier rules until reconnected.`
  const risk =
    2 * stored > all
      ? []
      : [
          stored === 1
            ? 'Only one node has this change, so it can be lost with that node.'
            : `Only ${stored} of ${all} full nodes have this change.`,
        ]
  return [
    ...risk,
    done,
    ...warnings.map((text) => `The node says: ${text}.`),
    ...(unconfirmed.length > 0 ? [late] : []),
  ].join(' ')
}
