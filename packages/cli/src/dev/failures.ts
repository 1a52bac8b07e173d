/** Finds the imported servers that do not work. The table shows them only as inactive. */
import { causeOf } from '@rollcall/protocol'
import { terminalLine } from '../output/terminal.ts'
import type { NodeReport } from './view.ts'

/** Returns a function that gives one line for each new cause. A server that was active in between is named again. */
export const failureFinder = (
  logOf: (name: string) => string,
): ((reports: readonly (NodeReport | undefined)[]) => string[]) => {
  const told = new Map<string, Set<string>>()
  return (reports) => {
    const lines: string[] = []
    for (const [id, { name, status, failure }] of reports.find(Boolean)?.entities ?? []) {
      if (status === 'active') told.delete(id)
      const causes = told.get(id) ?? new Set()
      // Every server is registered a moment before its first heartbeat.
      if (failure === undefined || failure === causeOf('no_heartbeat') || causes.has(failure)) continue
      told.set(id, causes.add(failure))
      lines.push(terminalLine(`${name} does not work: ${failure}; see ${logOf(name)}`))
    }
    return lines
  }
}
