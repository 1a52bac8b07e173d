/** Runs test files in child processes. Loading the packages takes seconds, so one process runs many files in turn. */

import { type ChildProcess, spawn } from 'node:child_process'
import { setPriority } from 'node:os'
import { fileURLToPath } from 'node:url'
import { repoRoot } from './repo.ts'
import type { FileResult, Outcome } from './test-totals.ts'

/** Message of test-reporter.mjs. `ended` follows each top-level test or suite; `cpuMs` counts from the start of the process. */
type Report = Outcome | { kind: 'ended'; title: string; cpuMs: number; heapBytes: number }

/** Takes files from a queue that it may share with other lanes, and runs one at a time. */
export type Lane = {
  next: () => string | undefined | Promise<string | undefined>
  /** Files of one group share a process. A file without a group has one of its own. */
  groupOf: (path: string) => string | undefined
  fileTimeoutMs: number
  /** Lets the lane use only the CPU time that the others leave. */
  isBackground?: boolean
}

export const sources = ['--conditions=@rollcall/source']

const reporter = new URL('./test-reporter.mjs', import.meta.url)
const worker = fileURLToPath(new URL('./test-worker.mjs', import.meta.url))
/**
 * Imported files and their fixtures are never freed, so a process whose heap has grown beyond this size is replaced. Each full
 * garbage collection walks that heap, which makes a test that creates many search indexes ten times as slow.
 */
const HEAP_MAX_BYTES = 230_000_000
const EXIT_TIMEOUT_MS = 90_000
const KILL_DELAY_MS = 5_000
/** With a developer's own settings, such as ROLLCALL_REGISTRY_URL, the commands of a test would reach that person's cluster. */
const NOT_INHERITED = /^NODE_TEST_CONTEXT$|^ZYND_|^ROLLCALL_(?!TEST_|CALL_SEEDS$)/i

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill()
})

const failure = (title: string, reason: string): Outcome => ({ kind: 'failed', title, reason, detail: reason })

class TestProcess {
  readonly #child: ChildProcess
  #cpuMs = 0
  #hasFailedTest = false
  /** The process has reported the end of all its tests. A test that calls `process.exit(0)` prevents this. */
  #isComplete = false
  isReusable = true

  constructor(program: string, { isBackground }: Lane) {
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name)))
    const child = spawn(process.execPath, [...sources, `--test-reporter=${reporter}`, program], {
      cwd: repoRoot,
      env,
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    })
    if (isBackground && child.pid !== undefined) setPriority(child.pid, 10)
    running.add(child)
    child.once('close', () => running.delete(child))
    this.#child = child
  }

  /** Names the next file to test-worker.mjs, or none. If the process has ended, `results` reports that. */
  send(path?: string): void {
    this.#child.send({ path }, (error) => {
      if (error) this.isReusable = false
    })
  }

  /** Collects outcomes until the suite named `path` ends, or else until the process ends. */
  results(path: string, until: 'suite' | 'exit', timeoutMs: number): Promise<FileResult> {
    const child = this.#child
    const outcomes: Outcome[] = []
    const before = { wallMs: performance.now(), cpuMs: this.#cpuMs }
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer)
        child.off('message', onReport).off('close', onClose)
        resolve({ path, outcomes, wallMs: performance.now() - before.wallMs, cpuMs: this.#cpuMs - before.cpuMs })
      }
      const onReport = (report: Report): void => {
        if (report.kind === 'failed') this.#hasFailedTest = true
        if (report.kind !== 'ended') return void outcomes.push(report)
        this.#cpuMs = report.cpuMs
        this.#isComplete ||= report.title === ''
        // A failed test may have left timers, mocks or servers behind.
        if (this.#hasFailedTest || report.heapBytes > HEAP_MAX_BYTES) this.isReusable = false
        if (until === 'suite' && report.title === path && !child.killed) finish()
      }
      const onClose = (code: number | null, signal: string | null): void => {
        this.isReusable = false
        const isExplained =
          child.killed || (until === 'exit' && ((code === 0 && this.#isComplete) || this.#hasFailedTest))
        const notes = outcomes.flatMap((one) => (one.kind === 'note' ? [one.text] : []))
        if (!isExplained)
          outcomes.push(failure(path, [`the process exited with ${signal ?? code}`, ...notes].join('; ')))
        finish()
      }
      const timer = setTimeout(() => {
        outcomes.push(failure(path, `did not end within ${timeoutMs / 1000} s: a test hangs or left something open`))
        child.kill()
        setTimeout(() => child.kill('SIGKILL'), KILL_DELAY_MS).unref()
      }, timeoutMs)
      child.on('message', onReport).on('close', onClose)
    })
  }

  /** Ends a shared process. Returns a result only for a failure, such as an error thrown after its test had passed. */
  async end(lastPath: string, timeoutMs: number): Promise<FileResult | undefined> {
    if (!running.has(this.#child)) return undefined
    const wasFailed = this.#hasFailedTest
    this.send()
    if (wasFailed) this.#child.kill()
    const result = await this.results(`${lastPath} or an earlier file of its process`, 'exit', timeoutMs)
    return result.outcomes.some(({ kind }) => kind === 'failed') ? result : undefined
  }
}

/** Runs the files of a lane and passes each result on as soon as it is known. */
export async function runLane(lane: Lane, onResult: (result: FileResult) => void): Promise<void> {
  const endings: Promise<void>[] = []
  let shared: TestProcess | undefined
  let lastPath = ''
  const endShared = (): void => {
    const ending = shared?.end(lastPath, Math.min(EXIT_TIMEOUT_MS, lane.fileTimeoutMs))
    if (ending) endings.push(ending.then((result) => result && onResult(result)))
    shared = undefined
  }
  for (let path = await lane.next(); path !== undefined; path = await lane.next()) {
    if (lane.groupOf(path) !== lane.groupOf(lastPath)) endShared()
    if (lane.groupOf(path) === undefined) {
      onResult(await new TestProcess(path, lane).results(path, 'exit', lane.fileTimeoutMs))
      continue
    }
    shared ??= new TestProcess(worker, lane)
    lastPath = path
    shared.send(path)
    onResult(await shared.results(path, 'suite', lane.fileTimeoutMs))
    if (!shared.isReusable) endShared()
  }
  endShared()
  await Promise.all(endings)
}
