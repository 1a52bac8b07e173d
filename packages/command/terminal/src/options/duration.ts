import { parseDuration } from '@rollcall/protocol'
import { InvalidArgumentError } from 'commander'

/** Parses the value of an option into milliseconds. A number without a unit means seconds. */
export const durationMs = (text: string): number => {
  const ms = parseDuration(text, { defaultUnit: 's' })
  if (ms.ok) return ms.value
  throw new InvalidArgumentError('Expected a time such as 2, 2s or 500ms, 10m or 1h.')
}
