/** Progress line on a terminal. It disappears when the work is done. */
import type { Stream } from '../terminal.ts'
import { terminalLine } from './safe-text.ts'

/** Delay before the line appears. */
const DELAY_MS = 300
const FRAME_MS = 120
const FRAMES = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏']
const CLEAR = '\u001b[2K\r'
/** Elapsed time is shown from this many seconds on. */
const ELAPSED_FROM_SECONDS = 3

/** Text of the line, or a function that returns the current text. */
export type ProgressText = string | (() => string)

/** Resolves or rejects with `work`. Writes nothing if `work` is quick or `stream` is not a terminal. */
export const showProgress = async <T>(stream: Stream, text: ProgressText, work: Promise<T>): Promise<T> => {
  if (stream.isTTY !== true) return work
  const startedMs = performance.now()
  let frame = 0
  const timer = setInterval(() => {
    const waitedMs = performance.now() - startedMs
    if (waitedMs < DELAY_MS) return
    const seconds = Math.floor(waitedMs / 1000)
    const words = typeof text === 'string' ? text : text()
    const since = seconds < ELAPSED_FROM_SECONDS ? '' : ` ${seconds} s`
    stream.write(`${CLEAR}${FRAMES[frame++ % FRAMES.length] ?? ''} ${terminalLine(words)} …${since}`)
  }, FRAME_MS)
  try {
    return await work
  } finally {
    clearInterval(timer)
    if (frame > 0) stream.write(CLEAR)
  }
}
