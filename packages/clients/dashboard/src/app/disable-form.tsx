/** Takes what to disable, and why. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'

const REASON_CHARS_MAX = 300
/** The pattern for all tools, which the node reads as the whole service. */
export const WHOLE = '*'

interface Props {
  readonly tools: readonly string[]
  readonly isRunning: boolean
  readonly onDisable: (tools: string, reason: string) => void
}

export const DisableForm = ({ tools, isRunning, onDisable }: Props): JSX.Element => {
  const [chosen, choose] = useState('')
  const [reason, setReason] = useState('')
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    onDisable(chosen, reason.trim())
  }
  return (
    <form class="controls" onSubmit={onSubmit}>
      <select aria-label="What to disable" required value={chosen} onChange={(e) => choose(e.currentTarget.value)}>
        <option value="">What to disable</option>
        <option value={WHOLE}>The whole service</option>
        {tools.map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
      <input
        aria-label="Why, for callers to read"
        placeholder="Why, for callers to read"
        required
        maxLength={REASON_CHARS_MAX}
        value={reason}
        onInput={(e) => setReason(e.currentTarget.value)}
      />
      <button type="submit" disabled={isRunning}>
        Disable
      </button>
    </form>
  )
}
