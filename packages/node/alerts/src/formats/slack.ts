/** Incoming webhooks of Slack. Names are in blocks of plain text, in which Slack reads no markup, link or mention. */

import { cutText } from '@rollcall/protocol'
import { typeOf } from '../ledger/event-types.ts'
import type { AlertEvent } from '../ledger/rows.ts'
import type { Format, RenderContext } from './format.ts'
import { byImportance, linkOf, type Message, sentenceOf, titleIn } from './message.ts'

/** Events that a message describes. */
export const LINES_MAX = 10
/** Names with which a message about several events starts. */
const NAMES_MAX = 5
const NAME_CHARS_MAX = 40
/** Slack allows 3000 characters per text, and escapes take five. */
const LINE_CHARS_MAX = 600

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')

const plain = (text: string): object => ({
  type: 'plain_text',
  text: escaped(cutText(text, LINE_CHARS_MAX)),
  emoji: false,
})

const section = (text: string): object => ({ type: 'section', text: plain(text) })

const headlineOf = (events: readonly AlertEvent[]): string => {
  const names = [...new Set(events.map(titleIn))]
  const first = names.slice(0, NAMES_MAX).map((name) => cutText(name, NAME_CHARS_MAX))
  const counts = new Map<string, number>()
  for (const type of events.map(typeOf)) counts.set(type, (counts.get(type) ?? 0) + 1)
  const more = names.length > first.length ? ` and ${names.length - first.length} more` : ''
  return `${first.join(', ')}${more}: ${[...counts].map(([type, count]) => `${count} × ${type}`).join(', ')}`
}

const bodyOf = ({ events }: Message, { nodeUrl }: RenderContext): string => {
  const all = byImportance(events)
  const headline = headlineOf(all)
  const described = all.slice(0, LINES_MAX).flatMap((event) => {
    const link = linkOf(event, nodeUrl)
    // The link has the URL of the node and an id, and so no text of a user.
    const open = link === undefined ? [] : [{ type: 'mrkdwn', text: `<${escaped(link)}|Open>` }]
    return [section(sentenceOf(event)), { type: 'context', elements: [...open, plain(event.id)] }]
  })
  const isCut = all.length > LINES_MAX
  return JSON.stringify({
    // The text of notifications. A word joiner keeps Slack from turning a name that looks like a URL into a link.
    text: escaped(headline.replace(/[.:@](?=\S)/g, '$&\u2060')),
    mrkdwn: false,
    blocks: isCut ? [section(headline), ...described, section(`… and ${all.length - LINES_MAX} more`)] : described,
  })
}

export const slack: Format = {
  render: (message, context) => ({ headers: {}, body: bodyOf(message, context) }),
  recognizes: ({ hostname }) => hostname === 'hooks.slack.com',
}
