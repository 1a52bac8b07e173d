/** Measures how much processor time the machine leaves unused, or to processes with a low priority. */

import { availableParallelism, cpus } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'

const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle + times.nice, 0)

/** Resolves after `ms` with the number of processors that were idle meanwhile, on average. */
export async function idleProcessors(ms: number): Promise<number> {
  const [before, started] = [idleMs(), performance.now()]
  await pause(ms)
  const idle = (idleMs() - before) / (performance.now() - started)
  // Processors that this process may not use are no help.
  return idle - Math.max(0, cpus().length - availableParallelism())
}
