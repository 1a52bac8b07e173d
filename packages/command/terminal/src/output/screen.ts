/** Replaces the contents of a terminal, for results that change. */
import type { Stream } from '../terminal.ts'
import { terminalLine } from './safe-text.ts'

const HOME = '\u001b[H'
const CLEAR_REST_OF_LINE = '\u001b[K'
const CLEAR_BELOW = '\u001b[J'
/** A wrapped line would need two rows, and the screen would scroll. */
const WRAP_OFF = '\u001b[?7l'
const WRAP_ON = '\u001b[?7h'
const ROWS_DEFAULT = 24

/** Draws the lines that fit. Overwrites instead of clearing first, so that nothing flickers. */
export const drawScreen = (stream: Stream, lines: readonly string[]): void => {
  const rows = (stream.rows ?? ROWS_DEFAULT) - 1
  const shown = lines.slice(0, rows).map((line) => `${terminalLine(line)}${CLEAR_REST_OF_LINE}\n`)
  stream.write(`${HOME}${WRAP_OFF}${shown.join('')}${WRAP_ON}${CLEAR_BELOW}`)
}
