/** Shows the change of one definition, word by word. */
import type { Received, ToolChangeSchema } from '@rollcall/answers'
import type { JSX } from 'preact'
import { Revealed } from './revealed.tsx'

export type Change = Received<typeof ToolChangeSchema>

export const INSTRUCTIONS = 'Instructions of the server'
const MARKS = { added: 'ins', removed: 'del' } as const

export const Changed = ({ tool, change, fields }: Change): JSX.Element => (
  <>
    <b class="mono">
      <Revealed text={tool ?? INSTRUCTIONS} />
    </b>{' '}
    <span class="tag">{change}</span>
    {fields.map(({ field, parts }, at) => (
      <p key={at}>
        <code>
          <Revealed text={field} />
        </code>{' '}
        {parts.map((part, place) => {
          const Mark = part.change === undefined ? 'span' : MARKS[part.change]
          return (
            <Mark key={place}>
              <Revealed text={part.text} />
            </Mark>
          )
        })}
      </p>
    ))}
  </>
)
