/** What the tasks of one instance keep between two calls. Each part has a limit, beyond which a task relies on what its agent stores. */
import { LruMap } from '@rollcall/utils'
import type { Report } from './report.ts'

export type Outcome = Report | Error

const UNSEEN_CHARS_MAX = 16 * 1024 * 1024
const SEEN_CHARS_MAX = 1024 * 1024
export const IDLE_STREAMS = { max: 200, charsMax: 512 * 1024 } as const

interface Holder {
  /** Closes its stream, and drops what that has brought. */
  release(): void
}

const sizeOf = (outcome: Outcome): number => 1_024 + JSON.stringify(outcome).length

export class TaskMemory {
  /** Most outcomes are fetched at once. They are kept apart, so that they push out none that nobody has fetched yet. */
  readonly unseen: LruMap<Holder, Outcome> = new LruMap(UNSEEN_CHARS_MAX, { sizeOf })
  readonly seen: LruMap<Holder, Outcome> = new LruMap(SEEN_CHARS_MAX, { sizeOf })
  /** The tasks whose streams stay open while nobody waits. */
  readonly idle: LruMap<Holder, true> = new LruMap(IDLE_STREAMS.max, { onEvicted: (task) => task.release() })

  /** A report that would push out all others is not kept. */
  markSeen(task: Holder, report: Report): void {
    this.unseen.delete(task)
    if (sizeOf(report) <= SEEN_CHARS_MAX / 4) this.seen.set(task, report)
    else this.seen.delete(task)
  }
}
