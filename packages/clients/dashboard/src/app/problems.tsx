/** The problems of the cluster, as its nodes word them. */
import type { JSX } from 'preact'
import type { Cluster } from './api.ts'
import { WithCode } from './parts.tsx'
import { ago, problemsOf } from './words.ts'

export const Problems = ({ cluster, nowMs }: { cluster: Cluster; nowMs: number }): JSX.Element => (
  <ul class="problems" aria-label="Problems">
    {problemsOf(cluster).map(({ key, severity, text, remedy, since }) => (
      <li key={key} class={severity}>
        <p>
          <b>{severity === 'error' ? 'Error:' : 'Warning:'}</b> <WithCode text={`${text}.`} />
        </p>
        <p class="remedy">
          Began {ago(since, nowMs)}. What to do: <WithCode text={`${remedy}.`} />
        </p>
      </li>
    ))}
  </ul>
)
