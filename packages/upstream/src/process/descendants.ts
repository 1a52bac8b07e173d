/** Finds the processes that a wrapped command has started, also those whose parent has ended. */
import { readdirSync, readFileSync } from 'node:fs'

/** Marks the descendants of a command, also daemons with a session of their own. Nested runs append their ids. */
export const RUN_VARIABLE = 'ROLLCALL_RUN_ID'

interface Process {
  readonly pid: number
  readonly parent: number
  readonly session: number
  readonly startTicks: number
}

/** Returns undefined if the process has ended or belongs to another user. */
const readProc = (pid: number | 'self', file: string): string | undefined => {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return undefined
  }
}

/** Zombies count as ended: in a container without an init process, nobody reaps them. */
const processOf = (pid: number | 'self'): Process | undefined => {
  const stat = readProc(pid, 'stat')
  const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? []
  if (stat === undefined || fields[0] === 'Z') return undefined
  const [parent, session, startTicks] = [Number(fields[1]), Number(fields[3]), Number(fields[19])]
  return { pid: Number.parseInt(stat, 10), parent, session, startTicks }
}

export class Descendants {
  readonly #pid: number
  readonly #runId: string
  /** Start times of the processes found so far. They tell a process from a later one with the same id. */
  readonly #known = new Map<number, number>()

  constructor(pid: number, runId: string) {
    this.#pid = pid
    this.#runId = runId
  }

  /** Returns the ids of the command and its descendants that still run. Undefined on systems without /proc. */
  find(): readonly number[] | undefined {
    const self = processOf('self')
    if (self?.pid !== process.pid) return undefined
    const younger = readdirSync('/proc')
      .filter((name) => /^\d+$/.test(name))
      .flatMap((name) => processOf(Number(name)) ?? [])
      .filter(({ pid, startTicks }) => pid !== self.pid && startTicks >= self.startTicks)
    const found = new Set(younger.filter((one) => this.#isOwn(one)))
    // The loop also visits what it adds.
    for (const { pid, startTicks } of found) {
      this.#known.set(pid, startTicks)
      for (const one of younger) if (one.parent === pid) found.add(one)
    }
    return [...found].map(({ pid }) => pid)
  }

  #isOwn({ pid, parent, session, startTicks }: Process): boolean {
    if (pid === this.#pid && parent === process.pid) return true
    if (session === this.#pid || this.#known.get(pid) === startTicks) return true
    return new RegExp(`(?:^|\0)${RUN_VARIABLE}=[^\0]*${this.#runId}`).test(readProc(pid, 'environ') ?? '')
  }
}

/** Returns false if the process has ended or belongs to another user. */
export const sendSignal = (pid: number, signal: NodeJS.Signals | 0): boolean => {
  try {
    return process.kill(pid, signal)
  } catch {
    return false
  }
}
