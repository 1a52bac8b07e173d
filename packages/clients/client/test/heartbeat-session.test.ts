import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, HeartbeatSession, nobleSigner, type WebSocketLike } from '../src/index.ts'

/** Socket like those of `ws` that never opens. */
class ClosingSocket implements WebSocketLike {
  readonly #target = new EventTarget()
  send(): void {}
  terminate(): void {}
  close(): void {
    setImmediate(() => this.#target.dispatchEvent(new Event('close')))
  }
  addEventListener(type: string, listener: (event: never) => void): void {
    this.#target.addEventListener(type, listener as (event: Event) => void)
  }
}

test('a stopped session leaves no timer that delays the end of the program', async () => {
  const timers = new Set<() => void>()
  const clock: Clock = {
    wallMs: () => 0,
    monotonicMs: () => 0,
    schedule: (_, fn) => {
      timers.add(fn)
      return () => timers.delete(fn)
    },
  }
  const entities = [{ signer: nobleSigner(new Uint8Array(32)) }]
  const session = new HeartbeatSession({ registries: ['http://a'], entities, WebSocket: ClosingSocket, clock })
  session.start()
  assert.equal(timers.size, 1)
  await session.stop()
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(timers.size, 0)
})
