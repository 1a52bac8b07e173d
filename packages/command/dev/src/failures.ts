/** Finds the imported servers that do not work. The table shows no cause, and one whose login was refused as healthy. */
import { causeOf } from '@rollcall/protocol'
import { terminalLine } from '@rollcall/terminal'
import { isOfThisStart, type NodeReport } from './view.ts'

/** A server that refuses its login counts as healthy. The tools of any other one arrive within these reports. */
const REPORTS_WITHOUT_TOOLS = 10

/**
 * Returns a function that gives one line for each new cause. A server that was active in between is named again.
 * @param ownLogOf the log of an entity that is not imported.
 * @param startedAtMs failures from before this time belong to an earlier run. The watcher repeats those that still hold.
 */
export const failureFinder = (
  watcherLog: string,
  ownLogOf: (name: string) => string | undefined,
  startedAtMs: number,
): ((reports: readonly (NodeReport | undefined)[]) => string[]) => {
  const told = new Map<string, Set<string>>()
  const withoutTools = new Map<string, number>()
  return (reports) => {
    const lines: string[] = []
    for (const [id, entity] of reports.find(Boolean)?.entities ?? []) {
      const { name, status, failure, isHealthy, isWatched, hasTools } = entity
      const ownLog = ownLogOf(name)
      // Someone else has listed it, and no log here knows of it.
      if (isWatched === false && ownLog === undefined) continue
      withoutTools.set(id, isHealthy && !hasTools && ownLog === undefined ? (withoutTools.get(id) ?? 0) + 1 : 0)
      if (withoutTools.get(id) === REPORTS_WITHOUT_TOOLS)
        lines.push(`${name} lists no tools, so it may have refused its login; see ${watcherLog}`)
      if (status === 'active') told.delete(id)
      if (!isOfThisStart(entity, startedAtMs)) continue
      const causes = told.get(id) ?? new Set()
      // Every server is registered a moment before its first heartbeat.
      if (failure === undefined || failure === causeOf('no_heartbeat') || causes.has(failure)) continue
      told.set(id, causes.add(failure))
      lines.push(`${name} does not work: ${failure}; see ${ownLog ?? watcherLog}`)
    }
    return lines.map(terminalLine)
  }
}
