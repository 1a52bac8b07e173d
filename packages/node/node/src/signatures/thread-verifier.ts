import type { Worker } from 'node:worker_threads'
import type { Log } from '@rollcall/core'
import { NativeVerifier, strictEncoding } from '@rollcall/identity/node'
import type { Verifier } from '@rollcall/protocol'
import { spawnThread } from '../spawn-thread.ts'
import { type Check, packChecks } from './batch.ts'

interface Waiting extends Check {
  readonly resolve: (isValid: boolean | Promise<boolean>) => void
}

/** Checks in one message. The thread answers a message as a whole, so longer ones would delay the first checks. */
const BATCH_MAX = 16
/** Each message wakes a thread twice. While it has this many to answer, later checks gather for the next one. */
const SENT_MAX = 3
const MEGABYTES = 16

/**
 * Verifies signatures with libsodium in a worker thread, which takes half the CPU time of OpenSSL. The checks of one turn of
 * the event loop share a message.
 *
 * Uses OpenSSL until the thread is ready, and for good if libsodium cannot be loaded or the thread ends.
 */
export class ThreadVerifier implements Verifier {
  /** Resolves when the thread is ready or has ended. */
  readonly ready: Promise<void>
  readonly #openssl = new NativeVerifier()
  readonly #thread: Worker
  #isReady = false
  #queue: Waiting[] = []
  /** Batches that the thread has not answered yet, oldest first. */
  #sent: (readonly Waiting[])[] = []

  constructor(log: Log) {
    const resourceLimits = { maxOldGenerationSizeMb: MEGABYTES, maxYoungGenerationSizeMb: MEGABYTES }
    this.#thread = spawnThread('signature-thread', import.meta.url, { resourceLimits })
    // The process may end while the thread waits.
    this.#thread.unref()
    this.ready = new Promise((resolve) => {
      this.#thread.once('message', () => {
        this.#isReady = true
        resolve()
      })
      this.#thread.once('exit', () => resolve())
    })
    this.#thread.on('message', (answer: 'ready' | readonly boolean[]) => {
      if (answer === 'ready') return
      this.#sent.shift()?.forEach(({ resolve }, at) => void resolve(answer[at] === true))
      this.#send()
    })
    this.#thread.on('error', (error) => {
      log.warn('signatures are verified with OpenSSL, which takes twice the CPU time: libsodium does not work', {
        error,
      })
    })
    this.#thread.on('exit', () => this.#useOpenssl())
  }

  verify(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<boolean> {
    if (!strictEncoding(publicKey, signature)) return Promise.resolve(false)
    if (!this.#isReady) return this.#openssl.verify(publicKey, message, signature)
    return new Promise((resolve) => {
      if (this.#queue.length === 0) setImmediate(() => this.#send())
      this.#queue.push({ publicKey, message, signature, resolve })
    })
  }

  async stop(): Promise<void> {
    // Node.js can abort the whole process if a thread is ended while it loads a module, as after a start that fails at once.
    this.#thread.ref()
    await this.ready
    await this.#thread.terminate()
  }

  #send(): void {
    if (!this.#isReady || this.#sent.length >= SENT_MAX) return
    const queue = this.#queue
    this.#queue = []
    for (let at = 0; at < queue.length; at += BATCH_MAX) {
      const checks = queue.slice(at, at + BATCH_MAX)
      this.#sent.push(checks)
      const batch = packChecks(checks)
      this.#thread.postMessage(batch, [batch.buffer as ArrayBuffer])
    }
  }

  #useOpenssl(): void {
    this.#isReady = false
    const waiting = [...this.#sent.flat(), ...this.#queue]
    this.#sent = []
    this.#queue = []
    for (const { publicKey, message, signature, resolve } of waiting)
      resolve(this.#openssl.verify(publicKey, message, signature))
  }
}
