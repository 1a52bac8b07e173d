/** What a view shows while it has no data of its node. */

import type { JSX } from 'preact'
import type { Live } from './live.ts'
import { Section } from './parts.tsx'
import { JOINING } from './words.ts'

export const Pending = ({ live: { isConnected, waitsFor } }: { live: Live }): JSX.Element => {
  if (!isConnected)
    return (
      <main>
        <Unreachable />
      </main>
    )
  return (
    <main>
      <h1>{waitsFor === undefined ? 'Loading…' : JOINING}</h1>
      {waitsFor === undefined ? null : <Joining reasons={[waitsFor]} />}
    </main>
  )
}

export const Joining = ({ reasons }: { reasons: readonly string[] }): JSX.Element => (
  <Section title="What it waits for">
    <p>Services appear here as soon as this node has received them from another one. This takes a few seconds.</p>
    <ul class="reasons">
      {reasons.map((reason) => (
        <li key={reason}>{reason}</li>
      ))}
    </ul>
    <p>If it takes longer, check that the other nodes run and that the addresses after “--join” are right.</p>
  </Section>
)

const Unreachable = (): JSX.Element => (
  <>
    <h1 class="gone">This node does not answer.</h1>
    <div>
      <p>The page connects again by itself. Check that the node runs, or open the same page on another node.</p>
    </div>
  </>
)
