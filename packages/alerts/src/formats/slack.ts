/** Incoming webhooks of Slack. Names are in blocks of plain text, in which Slack reads no markup, link or mention. */
import type { Format } from './format.ts'
import { byImportance, type Message, sentenceOf } from './message.ts'

const LINES_MAX = 20
/** Slack allows 3000 characters per text and 50 blocks. */
const IDS_PER_BLOCK = 115

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')

const plain = (text: string): object => ({ type: 'plain_text', text: escaped(text), emoji: false })

const bodyOf = ({ events }: Message): string => {
  const idBlocks = Array.from({ length: Math.ceil(events.length / IDS_PER_BLOCK) }, (_, at) => {
    const ids = events.slice(at * IDS_PER_BLOCK, (at + 1) * IDS_PER_BLOCK).map(({ id }) => id)
    return { type: 'context', elements: [plain(ids.join(' '))] }
  })
  const counts = new Map<string, number>()
  for (const { type } of byImportance(events)) counts.set(type, (counts.get(type) ?? 0) + 1)
  const summary = [...counts].map(([type, count]) => `${count} × ${type}`).join(', ')
  const lines = byImportance(events)
    .slice(0, Math.min(LINES_MAX, 49 - idBlocks.length))
    .map(sentenceOf)
  const rest = events.length > lines.length ? [`… and ${events.length - lines.length} more. In all: ${summary}`] : []
  return JSON.stringify({
    // The text of notifications. Slack would turn a name that looks like a URL into a link here.
    text: `rollcall: ${summary}`,
    mrkdwn: false,
    blocks: [...[...lines, ...rest].map((line) => ({ type: 'section', text: plain(line) })), ...idBlocks],
  })
}

export const slack: Format = {
  render: (message) => ({ headers: {}, body: bodyOf(message) }),
  recognizes: ({ hostname }) => hostname === 'hooks.slack.com',
}
