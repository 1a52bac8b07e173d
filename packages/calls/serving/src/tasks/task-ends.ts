/**
 * The one place at which a watcher learns that a task has ended after the call that began it. No caller needs to ask for that: as long
 * as a task is open, the watcher looks at it from time to time.
 */
import type { Clock } from '@rollcall/client'
import {
  type CallEnvelope,
  calledTool,
  type EndState,
  type Frame,
  isOpenTask,
  type JsonObject,
  objectAt,
  parseHandle,
  taskIn,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

export interface FollowedTask {
  /** Asks the server for the state. Returns undefined while the task is open, and `unknown` if it can never be asked again. */
  look(signal: AbortSignal): Promise<EndState | 'unknown' | undefined>
  /** Present if the end can also become known between two looks, such as from a stream. */
  readonly ended?: Promise<EndState>
}

/** The call that has begun a task. */
export interface BegunBy {
  /** Without its message, which can have megabytes. */
  readonly envelope: CallEnvelope
  readonly tool: string
  /** Monotonic. */
  readonly startedMs: number
}

export interface EndedTask {
  readonly key: string
  readonly state: EndState
  /** Undefined if the task began at another watcher, or at this one before a restart. */
  readonly call: BegunBy | undefined
}

interface Followed {
  readonly task: FollowedTask
  readonly call: BegunBy | undefined
  readonly sinceMs: number
  cancel: () => void
}

const FOLLOWED_MAX = 10_000
const FOLLOW_MS_MAX = 7 * 86_400_000
/** The pause grows with the age of a task, so that its duration is off by at most this share. */
const PAUSE = { share: 0.05, leastMs: 1_000, mostMs: 300_000 }
const LOOKS_MAX = 16
const LOOK_MS = 10_000

export class TaskEnds {
  readonly #clock: Clock
  readonly #onEnd: (ended: EndedTask) => void
  /** The oldest first. */
  readonly #followed = new Map<string, Followed>()
  /** A caller can fetch an end many times. */
  readonly #ended = new LruMap<string, true>(FOLLOWED_MAX)
  #looks = 0
  #isStopped = false

  constructor(clock: Clock, onEnd: (ended: EndedTask) => void) {
    this.#clock = clock
    this.#onEnd = onEnd
  }

  follow(key: string, task: FollowedTask, call?: BegunBy): void {
    if (this.#isStopped || this.#followed.has(key) || this.#ended.has(key)) return
    const [oldest] = this.#followed.keys()
    if (oldest !== undefined && this.#followed.size === FOLLOWED_MAX) this.#drop(oldest)
    const followed = { task, call, sinceMs: this.#clock.monotonicMs(), cancel: (): void => undefined }
    this.#followed.set(key, followed)
    this.#lookLater(key, followed)
    void task.ended?.then((state) => this.end(key, state))
  }

  /** Only the first end of a task counts. */
  end(key: string, state: EndState): void {
    if (this.#isStopped || this.#ended.has(key)) return
    const call = this.#followed.get(key)?.call
    this.#drop(key)
    this.#ended.set(key, true)
    this.#onEnd({ key, state, call })
  }

  stop(): void {
    this.#isStopped = true
    for (const key of this.#followed.keys()) this.#drop(key)
  }

  #drop(key: string): void {
    this.#followed.get(key)?.cancel()
    this.#followed.delete(key)
  }

  #lookLater(key: string, followed: Followed): void {
    const ageMs = this.#clock.monotonicMs() - followed.sinceMs
    if (ageMs > FOLLOW_MS_MAX) return this.#drop(key)
    const pauseMs = Math.min(Math.max(PAUSE.share * ageMs, PAUSE.leastMs), PAUSE.mostMs)
    followed.cancel = this.#clock.schedule(pauseMs, () => void this.#look(key, followed))
  }

  async #look(key: string, followed: Followed): Promise<void> {
    if (this.#looks === LOOKS_MAX) return this.#lookLater(key, followed)
    this.#looks++
    // A server that does not answer now may still have the task, so a failure only means another look.
    const [look] = await Promise.allSettled([followed.task.look(AbortSignal.timeout(LOOK_MS))])
    this.#looks--
    if (this.#followed.get(key) !== followed) return
    const state = 'value' in look ? look.value : undefined
    if (state === undefined) this.#lookLater(key, followed)
    else if (state === 'unknown') this.#drop(key)
    else this.end(key, state)
  }
}

export const begunBy = (envelope: CallEnvelope, startedMs: number): BegunBy => ({
  envelope: { ...envelope, message: undefined },
  tool: calledTool(envelope.message) ?? '',
  startedMs,
})

/** For a result that the watcher itself has written: that of an agent, or of a step of a program. */
export const openTaskIn = (result: JsonObject, { message }: CallEnvelope): Frame['open'] => {
  const told = taskIn(result)
  const key = told !== undefined && isOpenTask(told.state) ? parseHandle(told.task)?.own : undefined
  const given = parseHandle(objectAt(message?.params, 'arguments').task)
  return key === undefined ? undefined : { key, isNew: key !== given?.own }
}
