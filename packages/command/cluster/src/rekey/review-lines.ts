/** Puts the review of `rollcall cluster rekey` into words. */

import type { ControlJson, ReviewItem } from '@rollcall/node'
import { revealed } from '@rollcall/protocol'
import { counted, table } from '@rollcall/terminal'
import { underParents } from '@rollcall/utils'
import { type ChangePage, fullName } from '../logs/changes.ts'

const TITLES: Readonly<Record<ReviewItem['kind'], string>> = {
  node: 'Nodes',
  token: 'Tokens',
  team: 'Teams',
  ban: 'Bans and removals',
  policy: 'Policy',
  rule: 'Rules',
}
/** Of each kind. What a thief or a leaver has added is among the latest. */
const SHOWN_MAX = 20

export const timeOf = (ms: number | undefined): string | undefined =>
  ms === undefined ? ms : new Date(ms).toISOString()

const section = (
  title: string,
  heading: readonly string[],
  rows: readonly (readonly string[])[],
  more = 0,
): string[] =>
  rows.length === 0
    ? []
    : [
        title,
        ...table(heading, rows).map((line) => `  ${line}`),
        ...(more > 0 ? [`  and ${more} older; --all shows them`] : []),
        '',
      ]

export const itemLines = (items: readonly ReviewItem[], showsAll: boolean): readonly string[] =>
  Object.entries(TITLES).flatMap(([kind, title]) => {
    const all = items
      .filter((one) => one.kind === kind)
      .sort((one, other) => (other.arrivedAtMs ?? 0) - (one.arrivedAtMs ?? 0))
    const shown = all.filter(({ isKept }, at) => showsAll || at < SHOWN_MAX || !isKept)
    const rows = underParents(shown).map(({ id, parent, isKept, arrivedAtMs, text }) => [
      parent === undefined ? id : `  ${id}`,
      isKept ? 'kept' : 'LEFT OUT',
      timeOf(arrivedAtMs) ?? 'earlier',
      revealed(text),
    ])
    return section(title, ['ID', 'CHOICE', 'ARRIVED', 'WHAT'], rows, all.length - shown.length)
  })

export const ownTokenLines = (nodes: ControlJson['nodes']): readonly string[] =>
  section(
    'Tokens of single nodes, which stay until you run `rollcall token revoke ID` at their node',
    ['NODE', 'ID', 'SCOPE', 'CREATED', 'NOTE'],
    nodes.flatMap(({ name, own_tokens: tokens }) =>
      tokens === undefined
        ? [[name, 'unknown', '', '', 'the node has not answered']]
        : tokens.map(({ id, scope, createdAt, note }) => [name, id, scope, createdAt, revealed(note)]),
    ),
  )

export const instanceLines = (
  { changes, has_more: hasMore }: ChangePage,
  days: number,
  showsAll: boolean,
): readonly string[] => {
  const rows = changes.map((one) => [one.subject, one.at, revealed(fullName(one)), one.actor?.subject ?? ''])
  const shown = showsAll ? rows : rows.slice(0, SHOWN_MAX)
  const title = `${hasMore ? 'Some registrations' : 'Registrations'} of the last ${counted(days, 'day')}; those that still exist stay until you run \`rollcall remove ID\``
  return section(title, ['ID', 'REGISTERED', 'NAME', 'BY'], shown, rows.length - shown.length)
}
