/** The node's end of the process that runs the model. A thread would not do, because a fault in native code would end the node. */
import { type ChildProcess, fork } from 'node:child_process'
import { constants, setPriority } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import type { Log } from '@rollcall/core'
import type { EncoderPort } from '@rollcall/module'
import type { ToolList } from '@rollcall/protocol'
import { ModelError } from '../model-error.ts'
import type { Layout, Methods, ModelPlace, Reply, Request } from './messages.ts'

export const QUERIES_MAX = 32
export const QUERY_MS_MAX = 500
/** After this time without an answer, the process counts as hung. A long list has no such limit, but queries pass it. */
const HUNG_MS: Partial<Record<keyof Methods, number>> = { load: 600_000, compare: 60_000 }
const OUTPUT_CHARS_MAX = 1_000

const start = (): ChildProcess => {
  const isSource = import.meta.url.endsWith('.ts')
  const conditions = isSource ? ['--conditions=@rollcall/source'] : []
  return fork(new URL(`./encoder-main.${isSource ? 'ts' : 'js'}`, import.meta.url), {
    // Results of the model are large and die young. Frequent collections keep them from piling up.
    execArgv: [...conditions, '--max-semi-space-size=2'],
    // By default, the runtime reports its use to its maker.
    env: { ...process.env, NODE_OPTIONS: '', ORT_DISABLE_TELEMETRY: '1' },
    serialization: 'advanced',
    // A node of `rollcall dev` has no console, so Windows would open a window. The types of `fork` lack this option.
    ...{ windowsHide: true },
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
  })
}

export class EncoderProcess {
  toolCount = 0
  readonly #child: ChildProcess
  readonly #closed: Promise<void>
  /** Its reason says why the process has ended. */
  readonly #end = new AbortController()
  readonly #waiting = new Map<number, { resolve(value: never): void; reject(error: unknown): void }>()
  /** The number of tools of each list that the process has. */
  readonly #lists = new Map<string, number>()
  #layout: Layout = new Map()
  #nextId = 0

  /** @param signal ends the process. */
  constructor(signal: AbortSignal, log: Pick<Log, 'debug' | 'warn'>) {
    signal.throwIfAborted()
    const child = start()
    this.#child = child
    signal.addEventListener('abort', () => void this.stop(), { signal: this.#end.signal })
    let output = ''
    child.stderr?.on('data', (text) => {
      output = `${output}${text}`.slice(-OUTPUT_CHARS_MAX)
    })
    // `close` follows, also if the process could not be started.
    child.on('error', (error) => log.debug('reaching the process of the search model failed', { error }))
    this.#closed = new Promise((resolve) =>
      child.once('close', (code, name) => {
        this.#fail(
          new ModelError(
            `the process of the model has ended (${name ?? `exit code ${code}`}); the node starts it again`,
            output,
          ),
        )
        resolve()
      }),
    )
    child.on('message', (reply: Reply) => {
      if ('warning' in reply) return log.warn(reply.warning)
      if ('message' in reply) return this.#fail(new ModelError(reply.message, reply.detail))
      this.#waiting.get(reply.id)?.resolve(reply.value as never)
      this.#waiting.delete(reply.id)
    })
    try {
      // Heartbeats and look-ups come first.
      if (child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL)
    } catch (error) {
      log.debug('lowering the priority of the search model failed', { error })
    }
  }

  /** Like the other methods except `compare`, it rejects with a ModelError once the process has failed. */
  load(place: ModelPlace): Promise<void> {
    return this.#ask('load', place)
  }

  has({ hash }: ToolList): boolean {
    return this.#lists.has(hash)
  }

  /** Returns the number of tools that had no saved vector. */
  async add({ hash, text, count }: ToolList): Promise<number> {
    const encoded = await this.#ask('add', { hash, text, count })
    this.#lists.set(hash, count)
    this.toolCount += count
    return encoded
  }

  async keepOnly(wanted: ReadonlyMap<string, unknown>): Promise<void> {
    const gone = [...this.#lists.keys()].filter((hash) => !wanted.has(hash))
    for (const hash of gone) {
      this.toolCount -= this.#lists.get(hash) ?? 0
      this.#lists.delete(hash)
    }
    if (gone.length > 0) await this.#ask('remove', gone)
  }

  async idle(ms: number): Promise<void> {
    const { signal } = this.#end
    await pause(ms, undefined, { signal }).catch(() => signal.throwIfAborted())
  }

  /** A query that has timed out keeps its place until it is answered, so a process that hangs soon delays no search at all. */
  async compare(text: string): ReturnType<EncoderPort['compare']> {
    if (this.#waiting.size >= QUERIES_MAX) return 'overloaded'
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, QUERY_MS_MAX, 'overloaded')
      this.#ask('compare', text)
        .then(({ similarities, layout = this.#layout }) => {
          if (similarities === undefined) return resolve('failed')
          this.#layout = layout
          resolve((hash) => {
            const start = layout.get(hash)
            return start === undefined ? undefined : similarities.subarray(start)
          })
        })
        .catch(() => resolve('failed'))
        .finally(() => clearTimeout(timer))
    })
  }

  /** The process saves each vector at once, so it has nothing to finish. */
  stop(): Promise<void> {
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL')
    return this.#closed
  }

  #ask<M extends keyof Methods>(method: M, input: Parameters<Methods[M]>[0]): Promise<Awaited<ReturnType<Methods[M]>>> {
    const onHung = (): void =>
      this.#fail(new ModelError('the process of the model does not answer; the node starts it again'))
    const timer = HUNG_MS[method] && setTimeout(onHung, HUNG_MS[method])
    return new Promise<never>((resolve, reject) => {
      this.#end.signal.throwIfAborted()
      const id = this.#nextId++
      this.#waiting.set(id, { resolve, reject })
      this.#child.send({ id, method, input } satisfies Request)
    }).finally(() => clearTimeout(timer))
  }

  #fail(error: ModelError): void {
    this.#end.abort(error)
    for (const { reject } of this.#waiting.values()) reject(error)
    this.#waiting.clear()
  }
}
