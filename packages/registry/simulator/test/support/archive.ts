/** Records all messages of a history and replays them. */
import { MeshError, type MeshProtocol, type Topic } from '@rollcall/core'
import { nodeIdOf } from '@rollcall/protocol'
import { type SimNode, type SubmittedRequest, submit, type Watcher } from '@rollcall/simulator'
import type { MemoryMesh } from '@rollcall/testkit'
import type { Scene } from './scene.ts'

interface Exchange {
  readonly protocol: MeshProtocol
  readonly body: Uint8Array
  readonly answer: Uint8Array
}

/** Records all gossip, and all requests between nodes with their responses. */
export class Archive implements Watcher {
  readonly messages: { readonly topic: Topic; readonly bytes: Uint8Array }[] = []
  readonly exchanges: Exchange[] = []
  #isOpen = true

  constructor(scene: Scene) {
    scene.world.watch(this)
  }

  published(_node: SimNode, topic: Topic, message: Uint8Array): void {
    if (this.#isOpen) this.messages.push({ topic, bytes: message.slice() })
  }

  answered(_node: SimNode, protocol: MeshProtocol, body: Uint8Array, answer: Uint8Array): void {
    if (this.#isOpen) this.exchanges.push({ protocol, body: body.slice(), answer: answer.slice() })
  }

  close(): void {
    this.#isOpen = false
  }
}

const REQUEST = { timeoutMs: 2_000, maxResponseBytes: 10_000_000 }

/**
 * Malicious member that replays recorded messages to every node: gossip, sync requests, sync responses (also as pushed entries)
 * and requests of owners.
 */
export class Replayer {
  readonly #scene: Scene
  readonly #archive: Archive
  readonly #mesh: MemoryMesh
  /** Recorded responses by kind of request. Each is used once. */
  readonly #answers = new Map<string, Uint8Array[]>()
  sent = 0

  constructor(scene: Scene, archive: Archive) {
    this.#scene = scene
    this.#archive = archive
    const { keys, network, nodes } = scene.world
    const { publicKey, certificate } = keys.member('replayer')
    const nodeId = nodeIdOf(publicKey)
    const join = nodes.map(({ name }) => `/memory/${name}`)
    this.#mesh = network.createMesh({ nodeId, name: 'replayer', certificate, join })
  }

  /** Joins the mesh and answers requests with recorded responses. */
  begin(): void {
    for (const { protocol, body, answer } of this.#archive.exchanges) {
      const key = keyOf(protocol, body)
      this.#answers.set(key, [...(this.#answers.get(key) ?? []), answer])
    }
    void this.#mesh.start({
      admits: () => Promise.resolve(true),
      onMessage: () => Promise.resolve('accept'),
      onRequest: (protocol, body) => {
        const answer = this.#answers.get(keyOf(protocol, body))?.shift()
        if (answer === undefined) return Promise.reject(new Error('no recorded response left'))
        this.sent++
        return Promise.resolve(answer)
      },
      onPeerConnected: () => undefined,
      onPeerDisconnected: () => undefined,
    })
  }

  end(): void {
    void this.#mesh.stop()
  }

  /** Sends all recorded gossip and sync messages to all nodes. */
  async replayAll(): Promise<void> {
    for (const { topic, bytes } of this.#archive.messages) this.#mesh.publish(topic, bytes)
    this.sent += this.#archive.messages.length
    for (const peer of this.#mesh.connectedPeers()) {
      for (const { protocol, body, answer } of this.#archive.exchanges) {
        this.#ask(peer, protocol, body)
        if (kindOf(answer) === 'deltas') this.#ask(peer, '/rollcall/sync/1', answer)
      }
      await this.#scene.pass(20)
    }
  }

  /** Submits recorded requests of owners to every node and returns the outcomes. The ledger does not record them. */
  async submitAll(requests: readonly SubmittedRequest[]): Promise<string[]> {
    const answers: string[] = []
    for (const { id, operation } of requests) {
      for (const node of this.#scene.world.nodes) {
        const answer = await this.#scene.world.until(submit(node, id, operation))
        if (typeof answer !== 'symbol') answers.push(answer.ok ? `${operation.kind} ok` : answer.code)
      }
    }
    return answers
  }

  #ask(peer: Parameters<MemoryMesh['request']>[0], protocol: MeshProtocol, body: Uint8Array): void {
    this.sent++
    this.#mesh.request(peer, protocol, body, REQUEST).catch((error: unknown) => {
      if (!(error instanceof MeshError)) throw error
    })
  }
}

const keyOf = (protocol: MeshProtocol, body: Uint8Array): string => `${protocol} ${kindOf(body)}`

/** Returns the kind of a sync message, which is a CBOR array that begins with a short text. */
const kindOf = (bytes: Uint8Array): string => {
  const length = (bytes[1] ?? 0) & 0x1f
  return (bytes[1] ?? 0) >> 5 === 3 ? Buffer.from(bytes.subarray(2, 2 + length)).toString('latin1') : ''
}
