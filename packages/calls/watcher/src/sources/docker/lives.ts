/** Tells a planned stop of a container from a crash. Its exit code does not: `docker stop` kills a program that is slow to end. */
import { type JsonObject, parseJsonObject } from '@rollcall/protocol'
import type { Target } from '../../target.ts'
import { objectIn } from '../keys.ts'

/** What the events have told since the last start of a container. */
interface Life {
  startedMs?: number
  /** Time of a signal that asks it to end. */
  askedMs?: number | undefined
  isKilled?: boolean
  isOutOfMemory?: boolean
  exitCode?: number
  /** The engine restarts a container sooner than its crash shows in a list. */
  followsCrash?: boolean
  /** Lists that have shown it as running after its end. */
  staleLists?: number
}

/** SIGINT, SIGQUIT, SIGTERM, and SIGWINCH, with which httpd stops. Others ask for a reload. */
const STOP_SIGNALS = ['2', '3', '15', '28']
/** A program that still runs after this time has ignored the signal. */
const STOP_MS = 600_000
const [BY_SIGTERM, BY_SIGKILL] = [143, 137]
/** If this many lists still show an ended container as running, we assume that the event of its next start was lost. */
const STALE_LISTS_MAX = 25
const LIVES_MAX = 20_000
const LINE_CHARS_MAX = 2 ** 20

const hasCrashed = ({ askedMs, exitCode = 0 }: Life): boolean =>
  askedMs === undefined && exitCode !== 0 && exitCode !== BY_SIGTERM

export class Lives {
  readonly #lives = new Map<string, Life>()
  #line = ''

  /** Reads a part of the stream of events. */
  onEvents(text: string, nowMs: number): void {
    const lines = (this.#line + text).split('\n')
    this.#line = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX)
    for (const line of lines) this.#onEvent(parseJsonObject(line) ?? {}, nowMs)
  }

  onReconnect(): void {
    this.#line = ''
  }

  /** Docker 20 announces the end of a container before its list shows it, and may send no further event. Call it once per list. */
  isStale(containers: readonly JsonObject[]): boolean {
    let isStale = false
    for (const { Id: id, State: state } of containers) {
      const life = this.#lives.get(String(id))
      if (state !== 'running' || life?.exitCode === undefined) continue
      life.staleLists = (life.staleLists ?? 0) + 1
      isStale ||= life.staleLists <= STALE_LISTS_MAX
    }
    return isStale
  }

  /** Returns what a target needs to know of the life of its container. `isRemoved`: this was its last entry in the list. */
  of(
    container: JsonObject,
    nowMs: number,
    isRemoved = false,
  ): Pick<Target, 'startedMs' | 'end' | 'startPeriodMs' | 'down'> {
    const life = this.#lives.get(String(container.Id)) ?? {}
    const startedMs = life.startedMs ?? 1_000 * Number(container.Created ?? 0)
    const isAsked = life.askedMs !== undefined && (life.exitCode !== undefined || nowMs - life.askedMs < STOP_MS)
    const listed = /^(?:Exited|Restarting) \((\d+)\)/.exec(String(container.Status))?.[1]
    const code = life.exitCode ?? (listed === undefined ? undefined : Number(listed))
    const isLeaving = isRemoved || container.State === 'removing'
    if (code === undefined || (container.State === 'running' && !isRemoved))
      return {
        startedMs,
        end: isAsked || isLeaving || container.State === 'created' ? 'stopped' : undefined,
        ...(life.followsCrash === true && { startPeriodMs: 0 }),
      }
    if (isAsked || code === 0 || code === BY_SIGTERM || (isLeaving && life.isKilled === true))
      return { startedMs, end: 'stopped' }
    const down =
      life.isOutOfMemory === true ? 'the container ran out of memory' : `the container exited with code ${code}`
    return { startedMs, down, end: code === BY_SIGKILL && life.exitCode === undefined ? 'unseen' : 'crashed' }
  }

  #onEvent({ Action: action, Actor: actor }: JsonObject, nowMs: number): void {
    const { ID: id, Attributes: attributes } = objectIn(actor)
    if (typeof id !== 'string' || !['start', 'kill', 'oom', 'die', 'died'].includes(String(action))) return
    const { signal = '15', exitCode, containerExitCode: ofPodman } = objectIn(attributes)
    const known = this.#lives.get(id) ?? {}
    if (known.exitCode === undefined && nowMs - (known.askedMs ?? nowMs) > STOP_MS) known.askedMs = undefined
    const life: Life = action === 'start' ? { startedMs: nowMs, followsCrash: hasCrashed(known) } : known
    if (action === 'kill' && STOP_SIGNALS.includes(String(signal))) life.askedMs = nowMs
    else if (action === 'kill') life.isKilled ||= String(signal) === '9'
    else if (action === 'oom') life.isOutOfMemory = true
    else if (action !== 'start') {
      life.exitCode = Number(exitCode ?? ofPodman ?? 0)
      life.staleLists = 0
    }
    this.#lives.delete(id)
    const [oldest = id] = this.#lives.set(id, life).keys()
    if (this.#lives.size > LIVES_MAX) this.#lives.delete(oldest)
  }
}
