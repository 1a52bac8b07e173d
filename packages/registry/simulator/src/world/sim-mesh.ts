import type { Mesh, MeshHandlers, MeshProtocol, RequestOptions, Topic, ValidationResult } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import type { MemoryMesh } from '@rollcall/testkit'
import type { Gate } from '../engine/gate.ts'

/** Receives the messages between a runtime and its mesh. */
export interface MeshTap {
  /** Called before a message is published. Returns the message to publish, or undefined to drop it. */
  publish(topic: Topic, message: Uint8Array): Uint8Array | undefined
  validated(topic: Topic, message: Uint8Array, from: NodeId, verdict: ValidationResult): void
  answered(protocol: MeshProtocol, from: NodeId, body: Uint8Array, answer: Uint8Array): void
  linked(peer: NodeId, isOpen: boolean): void
}

/** Mesh of one process. All events of the network pass through the gate of the process. */
export class SimMesh implements Mesh {
  readonly #inner: MemoryMesh
  readonly #gate: Gate
  readonly #tap: MeshTap

  constructor(inner: MemoryMesh, gate: Gate, tap: MeshTap) {
    this.#inner = inner
    this.#gate = gate
    this.#tap = tap
  }

  get nodeId(): NodeId {
    return this.#inner.nodeId
  }

  start(handlers: MeshHandlers): Promise<void> {
    return this.#inner.start({
      admits: async (peer, certificate) => {
        await this.#nextIteration()
        return handlers.admits(peer, certificate)
      },
      onMessage: async (topic, message, from) => {
        await this.#nextIteration()
        const verdict = await handlers.onMessage(topic, message, from)
        this.#tap.validated(topic, message, from, verdict)
        return verdict
      },
      onRequest: async (protocol, body, from) => {
        await this.#nextIteration()
        const answer = await handlers.onRequest(protocol, body, from)
        this.#tap.answered(protocol, from, body, answer)
        return answer
      },
      onPeerConnected: (peer) => {
        this.#gate.enter(() => {
          this.#tap.linked(peer, true)
          handlers.onPeerConnected(peer)
        })
      },
      onPeerDisconnected: (peer) => {
        this.#gate.enter(() => {
          this.#tap.linked(peer, false)
          handlers.onPeerDisconnected(peer)
        })
      },
    })
  }

  publish(topic: Topic, message: Uint8Array): void {
    const leaving = this.#tap.publish(topic, message)
    if (leaving !== undefined && this.#gate.isAlive) this.#inner.publish(topic, leaving)
  }

  async request(peer: NodeId, protocol: MeshProtocol, body: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    try {
      return await this.#inner.request(peer, protocol, body, options)
    } finally {
      await this.#nextIteration()
    }
  }

  connectedPeers(): readonly NodeId[] {
    return this.#inner.connectedPeers()
  }

  addresses(): readonly string[] {
    return this.#inner.addresses()
  }

  learn(peer: NodeId, addresses: readonly string[]): void {
    this.#inner.learn(peer, addresses)
  }

  get problems(): Mesh['problems'] {
    return this.#inner.problems
  }

  disconnect(peer: NodeId): void {
    this.#inner.disconnect(peer)
  }

  stop(): Promise<void> {
    return this.#inner.stop()
  }

  /** Resolves in the next event-loop iteration of the process; never, if the process is killed. */
  #nextIteration(): Promise<void> {
    return new Promise((resolve) => this.#gate.enter(resolve))
  }
}
