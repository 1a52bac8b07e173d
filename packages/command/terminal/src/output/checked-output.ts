/** Standard output that knows whether all of it was written. */
import { fstatSync, writeSync } from 'node:fs'
import type { Writable } from 'node:stream'
import type { Stream } from '../terminal.ts'

type Target = Writable & { readonly fd: number; readonly isTTY?: boolean; readonly rows?: number }

export class CheckedOutput implements Stream {
  readonly #target: Target
  readonly #isFile: boolean
  readonly #failure = new AbortController()
  #last: Promise<void> = Promise.resolve()

  constructor(target: Target) {
    this.#target = target
    this.#isFile = fstatSync(target.fd).isFile()
    target.on('error', (error) => this.#failure.abort(error))
  }

  get isTTY(): boolean {
    return this.#target.isTTY === true
  }

  get rows(): number | undefined {
    return this.#target.rows
  }

  get failure(): AbortSignal {
    return this.#failure.signal
  }

  write(text: string | Uint8Array, done?: () => void): boolean {
    if (this.failure.aborted || this.#isFile) {
      if (!this.failure.aborted) this.#writeToFile(Buffer.from(text))
      done?.()
      return true
    }
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#last = promise
    return this.#target.write(text, (error) => {
      if (error) this.#failure.abort(error)
      resolve()
      done?.()
    })
  }

  flushed(): Promise<void> {
    return this.#last
  }

  /** Node's own stream ignores that a disk has taken only the first part of a text, which may be half of a token. */
  #writeToFile(bytes: Uint8Array): void {
    try {
      for (let at = 0; at < bytes.length;) at += writeSync(this.#target.fd, bytes, at)
    } catch (error) {
      this.#failure.abort(error)
    }
  }
}
