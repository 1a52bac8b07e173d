/** Child process of the local cluster, a node or an agent, that logs to a file. */

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { cutText } from '@rollcall/protocol'
import { DEV_CHILD_VARIABLE } from '@rollcall/terminal'
import { sendSignal } from '@rollcall/upstream'

export type ChildInit = {
  name: string
  args: readonly string[]
  env: NodeJS.ProcessEnv
  logFile: string
  /** Called when the process ends unexpectedly. */
  onUnexpectedExit: (child: Child) => void
}

const TAIL_LINES = 6
const TAIL_LINE_CHARS = 240

export class Child {
  readonly name: string
  readonly logFile: string
  /** Exit code or signal as text; undefined while the process runs. */
  ended: string | undefined
  #stopping = false
  readonly #process: ChildProcess
  readonly #end: Promise<void>

  constructor(init: ChildInit) {
    this.name = init.name
    this.logFile = init.logFile
    const log = openSync(init.logFile, 'w')
    // A separate process group keeps Ctrl-C from reaching the child directly: a node exits immediately on a second signal.
    this.#process = spawn(process.execPath, init.args, {
      detached: true,
      env: { ...init.env, [DEV_CHILD_VARIABLE]: '1' },
      stdio: ['ignore', log, log, 'ipc'],
    })
    closeSync(log)
    endWithThisProcess(this.#process)
    this.#end = new Promise((done) => {
      const end = (reason: string): void => {
        if (this.ended !== undefined) return
        this.ended = reason
        done()
        if (!this.#stopping) init.onUnexpectedExit(this)
      }
      this.#process.once('error', (error) => end(`cannot start: ${error.message}`))
      // Node emits no `close` after `disconnect`.
      this.#process.once('exit', (code, signal) => end(signal === null ? `exit code ${code}` : `signal ${signal}`))
    })
  }

  get pid(): number | undefined {
    return this.#process.pid
  }

  /** Resolves when the message is sent, or the process has ended. */
  send(message: object): Promise<unknown> {
    return new Promise((done) => this.#process.send(message, done))
  }

  /** Returns the last lines of the log. */
  tail(): readonly string[] {
    const lines = readFileSync(this.logFile, 'utf8').trimEnd().split('\n')
    return lines.slice(-TAIL_LINES).map((line) => cutText(line, TAIL_LINE_CHARS))
  }

  /** Closes the channel, which `stopWithDev` takes as SIGTERM. Sends SIGKILL after `waitMs`. Returns true if the process had to be killed. */
  async stop(waitMs: number): Promise<boolean> {
    this.#stopping = true
    if (this.ended !== undefined) return false
    if (this.#process.connected) this.#process.disconnect()
    let timer: NodeJS.Timeout | undefined
    const late = new Promise<'late'>((done) => {
      timer = setTimeout(() => done('late'), waitMs)
    })
    const first = await Promise.race([this.#end, late])
    clearTimeout(timer)
    if (first !== 'late') return false
    this.kill()
    await this.#end
    return true
  }

  /** Sends SIGKILL. */
  kill(): void {
    this.#stopping = true
    if (this.ended === undefined && this.pid !== undefined) sendSignal(this.pid, 'SIGKILL')
  }
}

/** A paused child must continue to see that its channel has closed. One that hangs is killed after 15 s. */
const GUARD = `read -r line && exit
kill -CONT "$1" || exit
left=15
while [ $left -gt 0 ]; do sleep 1; kill -0 "$1" || exit; left=$((left - 1)); done
kill -9 "$1"`

/**
 * Ends a paused or hanging child if this process is killed. A shell waits on a pipe: a line says that the child has
 * ended, and the end of the pipe without one that this process has.
 */
const endWithThisProcess = (child: ChildProcess): void => {
  if (process.platform === 'win32' || child.pid === undefined) return
  const guard = spawn('/bin/sh', ['-c', GUARD, 'rollcall-guard', String(child.pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  })
  // Without a shell, as in some images, the end of the container ends the child.
  for (const one of [guard, guard.stdin]) one?.on('error', () => undefined)
  guard.unref()
  child.once('exit', () => guard.stdin?.end('\n'))
}
