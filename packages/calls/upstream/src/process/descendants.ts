/** Finds and ends the processes that a command has started, also those whose parent has ended. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { listProcesses, type Process } from './process-list.ts'

/** Marks the descendants of a command, also daemons with a session of their own. Nested runs append their ids. */
export const RUN_VARIABLE = 'ROLLCALL_RUN_ID'

export class Descendants {
  readonly #pid: number
  readonly #runId: string
  /** Start times of the processes found so far. They tell a process from a later one with the same id. */
  readonly #known = new Map<number, number>()

  constructor(pid: number, runId: string) {
    this.#pid = pid
    this.#runId = runId
  }

  /** Returns the ids of the command and its descendants that still run. Undefined where processes cannot be listed. */
  find(): readonly number[] | undefined {
    const all = listProcesses()
    const self = all?.find(({ pid }) => pid === process.pid)
    if (all === undefined || self === undefined) return undefined
    const younger = all.filter(({ pid, started }) => pid !== self.pid && started >= self.started)
    const found = new Set(younger.filter((one) => this.#isOwn(one)))
    // The loop also visits what it adds.
    for (const { pid, started } of found) {
      this.#known.set(pid, started)
      for (const one of younger) if (one.parent === pid) found.add(one)
    }
    return [...found].map(({ pid }) => pid)
  }

  #isOwn({ pid, parent, leader, started, environment }: Process): boolean {
    if (pid === this.#pid && parent === process.pid) return true
    if (leader === this.#pid || this.#known.get(pid) === started) return true
    return new RegExp(`(?:^|[\0 ])${RUN_VARIABLE}=[^\0 ]*${this.#runId}`).test(environment())
  }
}

const TASKKILL_MS = 10_000

/**
 * Returns false if the process has ended or belongs to another user.
 *
 * Windows has no signals. There SIGTERM and SIGKILL end the process at once, and with it its descendants: the process is often only
 * the cmd.exe of a `.cmd` file, and nothing leads to its children once it has ended.
 */
export const sendSignal = (pid: number, signal: NodeJS.Signals | 0): boolean => {
  if (process.platform === 'win32' && (signal === 'SIGTERM' || signal === 'SIGKILL') && killTree(pid)) return true
  try {
    return process.kill(pid, signal)
  } catch {
    return false
  }
}

const killTree = (pid: number): boolean => {
  // Windows would look for a bare name in the current folder first.
  const taskkill = join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', 'taskkill.exe')
  const options = { stdio: 'ignore', windowsHide: true, timeout: TASKKILL_MS } as const
  return spawnSync(taskkill, ['/T', '/F', '/PID', String(pid)], options).status === 0
}
