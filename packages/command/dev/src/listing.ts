/** Tells how far the servers of this start of `rollcall dev` are listed. */
import { isOfThisStart, type NodeReport, type Reported } from './view.ts'

export const LISTED_MS = 60_000
const LATE = `not all servers are registered after ${LISTED_MS / 1000} s; the table and the logs show which`

export interface Expected {
  /** Agents and imported servers. */
  readonly servers: number
  /** All of them are imported, so whatever has no watcher is somebody else's. */
  readonly areWatched: boolean
  /** Instances of the demo service. */
  readonly instances: number
  /** So many of both have tools, which can follow the first heartbeat. */
  readonly withTools: number
  readonly startedAtMs: number
  /** The user has waited for `LISTED_MS` without a line. */
  readonly isOverdue: boolean
}

export interface Listing {
  readonly isComplete: boolean
  /** Set once each server is listed, or its watcher has said why it is not, or the line is overdue. */
  readonly line: string | undefined
}

export const listingOf = (reports: readonly (NodeReport | undefined)[], expected: Expected): Listing => {
  const { servers, areWatched, instances, withTools, startedAtMs, isOverdue } = expected
  const views = [...(reports[0]?.entities.keys() ?? [])]
    .map((id) => reports.map((report) => report?.entities.get(id)))
    // What an earlier start has left still looks active. Only the node that it is connected to hears each heartbeat.
    .filter((all) => all.some((one) => one !== undefined && isOfThisStart(one, startedAtMs)))
    .filter(([first]) => !areWatched || first?.isWatched === true)
  const everywhere = (holds: (one: Reported) => boolean): number =>
    views.filter((all) => all.every((one) => one !== undefined && holds(one))).length
  const active = everywhere(({ status }) => status === 'active')
  const failed = everywhere(({ failure, isWatched }) => failure !== undefined && isWatched === true)
  const hasTools = everywhere((one) => one.status === 'active' && one.hasTools === true) >= withTools
  const total = servers + instances
  const missing = total - active
  const nodes = reports.length === 1 ? 'the node' : `all ${reports.length} nodes`
  if (!hasTools || missing > failed) return { isComplete: false, line: isOverdue ? LATE : undefined }
  if (missing > 0)
    return {
      isComplete: false,
      line: `servers registered on ${nodes}: ${active} of ${total}`,
    }
  return {
    isComplete: true,
    line: `${total === 1 ? 'the server is' : `all ${total} servers are`} registered on ${nodes}`,
  }
}
