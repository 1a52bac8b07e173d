/** What a command has of the process that it runs in: its output, its environment, and the changes that it must report. */

import { parsePath } from '@rollcall/identity/node'
import { Changes } from './changes.ts'
import { OutputError, UsageError } from './failure.ts'
import { type Environment, homeOf } from './home.ts'
import { type ProgressText, showProgress } from './output/progress.ts'
import { terminalJson, terminalLine, withoutPasswords } from './output/safe-text.ts'
import { drawScreen } from './output/screen.ts'
import { type Style, styleFor } from './output/style.ts'

export interface OutputOptions {
  readonly json?: boolean
  readonly quiet?: boolean
}

export interface Stream {
  readonly isTTY?: boolean
  /** Height of the terminal. */
  readonly rows?: number | undefined
  /** Aborts with the error of the first write that fails. */
  readonly failure?: AbortSignal
  /** Resolves when all writes so far have succeeded or failed. */
  flushed?(): Promise<void>
  /** Returns false if the reader is behind or gone. Unlike the event `drain`, `done` follows in both cases. */
  write(text: string | Uint8Array, done?: () => void): unknown
}

/** Streams and environment of the process that a command runs in. */
export interface Streams {
  readonly stdout: Stream
  readonly stderr: Stream
  readonly environment: Environment
}

/** The same result for programs (--json), for scripts (--quiet) and for humans. */
export interface Views {
  readonly json: unknown
  readonly quiet: readonly string[]
  readonly human: readonly string[]
  /** Hints for humans, printed to standard error. */
  readonly notes?: readonly string[]
}

const NEVER = new AbortController().signal

export class Terminal {
  readonly json: boolean
  readonly quiet: boolean
  readonly style: Style
  readonly environment: Environment
  readonly #changes: Changes
  readonly #stdout: Stream
  readonly #stderr: Stream
  readonly #warned = new Set<string>()

  constructor(
    { json, quiet }: OutputOptions,
    { stdout, stderr, environment }: Streams,
    changes: Changes = new Changes(),
  ) {
    this.#changes = changes
    this.#stdout = stdout
    this.#stderr = stderr
    this.environment = environment
    this.json = json === true
    this.quiet = quiet === true
    this.style = styleFor(stdout, environment)
  }

  /** Returns the path that a user means, as `parsePath` does. @throws UsageError that names `source`. */
  path(text: string, source: string): string {
    const parsed = parsePath(text, homeOf(this.environment))
    if (!parsed.ok) throw new UsageError(`invalid ${source}: ${parsed.message}`)
    if (parsed.value.warning !== undefined) this.warn(`${source} ${parsed.value.warning}.`)
    return parsed.value.path
  }

  /** Prints the result as JSON (--json), as bare values (--quiet) or as text. */
  result({ json, quiet, human, notes = [] }: Views): void {
    if (this.json) this.jsonLine(json, this.#stdout.isTTY === true ? 2 : 0)
    else for (const line of this.quiet ? quiet : human) this.line(line)
    for (const note of notes) this.note(note)
  }

  /** Like `result`, for a secret that nobody can get in another way. @throws OutputError also if the reader has gone. */
  async secret({ notes = [], ...views }: Views): Promise<void> {
    this.result(views)
    await this.#stdout.flushed?.()
    if (this.outputFailure.aborted) throw new OutputError(this.outputFailure.reason, { isSecret: true })
    for (const note of notes) this.note(note)
  }

  /** Aborts when standard output takes no more. A command that would never end by itself must end then. */
  get outputFailure(): AbortSignal {
    return this.#stdout.failure ?? NEVER
  }

  /**
   * Waits for one request that changes something. A later failure of the command then begins with `what`, and that of the request
   * with `may have` and `what`, unless it has surely changed nothing.
   * @param what such as `revoked the token 4f0c9a1e77b2`.
   * @param hasChanged for a request that can succeed without changing anything.
   */
  change<T>(what: string, request: Promise<T>, hasChanged?: (answer: T) => boolean): Promise<T> {
    return this.progress('changing', this.#changes.follow(what, request, hasChanged))
  }

  /** Like `change`, for one that is made already. */
  changed(what: string): void {
    this.#changes.note(what)
  }

  /** Says how to go on if the command fails after a change, where repeating it is not enough. */
  ifUnfinished(advice: string): void {
    this.#changes.advice = advice
  }

  /** True if `draw` can replace earlier output: on a terminal, with text for humans. */
  get hasScreen(): boolean {
    return this.#stdout.isTTY === true && !this.json && !this.quiet
  }

  /** Replaces the contents of the terminal. */
  draw({ human, notes = [] }: Views): void {
    const hints = [...notes, `${new Date().toLocaleTimeString('en-GB')}, Ctrl-C ends`]
    drawScreen(this.#stdout, [...human, '', ...hints.map(this.style.dim)])
  }

  get isTerminal(): boolean {
    return this.#stdout.isTTY === true
  }

  /** Prints output as it is, and waits for a slow reader. */
  write(part: string | Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      if (this.#stdout.write(part, () => resolve()) !== false) resolve()
    })
  }

  line(text: string): void {
    this.#stdout.write(`${terminalLine(text)}\n`)
  }

  jsonLine(value: unknown, indent = 0): void {
    this.#stdout.write(`${terminalJson(value, indent)}\n`)
  }

  /** Prints a hint to standard error, unless --quiet or --json is set. */
  note(text: string): void {
    if (!this.quiet && !this.json) this.#stderr.write(`${terminalLine(text)}\n`)
  }

  /** Prints a warning once. With --json, standard error is reserved for the report of a failure. */
  warn(text: string): void {
    if (!this.json && !this.#warned.has(text)) this.printError(`rollcall: warning: ${text}`)
    this.#warned.add(text)
  }

  /** Prints an error to standard error in every output mode. */
  printError(text: string): void {
    this.#stderr.write(`${terminalLine(withoutPasswords(text))}\n`)
  }

  /** Shows a progress line while `work` is pending, on terminals only. */
  progress<T>(text: ProgressText, work: Promise<T>): Promise<T> {
    return this.quiet || this.json ? work : showProgress(this.#stderr, text, work)
  }
}

/** The part of the terminal with which to read what the user has set up, and to say what is odd about it. */
export type Surroundings = Pick<Terminal, 'environment' | 'path' | 'warn' | 'note'>
