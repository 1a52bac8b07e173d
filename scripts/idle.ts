/** Measures how much processor time the machine leaves unused, or to processes with a low priority. */

import { availableParallelism, cpus, getPriority } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'

/** Under `nice`, the time with a low priority is that of the tests themselves. */
const idleMs = (): number =>
  cpus().reduce((sum, { times }) => sum + times.idle + (getPriority() > 0 ? 0 : times.nice), 0)

/** Resolves after `ms` with the number of processors that were idle meanwhile, on average. */
export async function idleProcessors(ms: number): Promise<number> {
  const [before, started] = [idleMs(), performance.now()]
  await pause(ms)
  const idle = (idleMs() - before) / (performance.now() - started)
  // Processors that this process may not use are no help.
  return idle - Math.max(0, cpus().length - availableParallelism())
}
