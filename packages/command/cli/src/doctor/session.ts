/** Heartbeat session that `rollcall doctor` drives frame by frame. */
import {
  goodbyeFrame,
  heartbeatFrame,
  helloFrame,
  type NodeFrame,
  parseNodeFrame,
  type SessionEntity,
} from '@rollcall/client'
import { type EntityId, type NodeId, PROTOCOL_VERSION } from '@rollcall/protocol'
import { VERSION } from '@rollcall/terminal'
import type { WebSocket } from 'ws'

const TIMEOUT_MS = 10_000
/** Maximum number of queued frames. */
const FRAMES_MAX = 100

/** Frame from the node, or the reason why none arrived. */
export type Reply =
  NodeFrame | { readonly kind: 'closed'; readonly code: number; readonly reason: string } | { readonly kind: 'silent' }

interface Challenge {
  readonly node: NodeId
  readonly nonce: string
}

export class Session {
  readonly #socket: WebSocket
  readonly #frames: NodeFrame[] = []
  #closed: { readonly kind: 'closed'; readonly code: number; readonly reason: string } | undefined
  #wake: () => void = () => undefined
  #challenge: Challenge | undefined

  constructor(socket: WebSocket) {
    this.#socket = socket
    socket.on('message', (data) => {
      const frame = parseNodeFrame(String(data))
      if (frame !== undefined && this.#frames.length < FRAMES_MAX) this.#frames.push(frame)
      this.#wake()
    })
    socket.on('close', (code, reason) => {
      this.#closed = { kind: 'closed', code, reason: String(reason) }
      this.#wake()
    })
  }

  /** Sends `hello` for an entity. The reply is `welcome` if the node accepts it. */
  async hello(id: EntityId): Promise<Reply> {
    const challenge = await this.#next(['challenge'])
    if (challenge.kind !== 'challenge') return challenge
    // Keep only the fields that heartbeats sign.
    this.#challenge = { node: challenge.node, nonce: challenge.nonce }
    this.#socket.send(helloFrame([id], PROTOCOL_VERSION, `rollcall-doctor/${VERSION}`))
    return this.#next(['welcome', 'error'])
  }

  /** Sends one signed heartbeat. The reply is `ack` if the node accepts it. */
  beat(entity: SessionEntity, timeMs: number): Promise<Reply> {
    this.#socket.send(heartbeatFrame({ entity, timeMs, challenge: this.#requireChallenge() }))
    return this.#next(['ack', 'error'])
  }

  goodbye(entity: SessionEntity, timeMs: number): Promise<Reply> {
    this.#socket.send(goodbyeFrame({ entity, timeMs, challenge: this.#requireChallenge() }))
    return this.#next(['ack', 'error'])
  }

  end(): void {
    this.#socket.terminate()
  }

  #requireChallenge(): Challenge {
    if (this.#challenge === undefined) throw new Error('hello must come before heartbeats')
    return this.#challenge
  }

  async #next(kinds: readonly NodeFrame['kind'][]): Promise<Reply> {
    const deadline = performance.now() + TIMEOUT_MS
    for (;;) {
      for (let frame = this.#frames.shift(); frame !== undefined; frame = this.#frames.shift()) {
        if (kinds.includes(frame.kind)) return frame
      }
      if (this.#closed !== undefined) return this.#closed
      const leftMs = deadline - performance.now()
      if (leftMs <= 0) return { kind: 'silent' }
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, leftMs)
        this.#wake = () => {
          clearTimeout(timer)
          resolve()
        }
      })
    }
  }
}
