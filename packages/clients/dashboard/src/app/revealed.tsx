/** Shows the characters of a text that a model reads and a person does not see. */
import { revealedParts } from '@rollcall/protocol/revealed'
import type { JSX } from 'preact'

export const Revealed = ({ text }: { text: string }): JSX.Element => (
  <>
    {revealedParts(text).map((part, at) =>
      at % 2 === 0 ? (
        part
      ) : (
        <span key={at} class="invisible" title="Invisible characters">
          {part}
        </span>
      ),
    )}
  </>
)
