import type { Mesh, MeshHandlers, MeshProtocol, Topic, ValidationResult } from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'

/** Mesh under test, with handlers that record their calls and can be replaced by the test. */
export interface ComplianceNode {
  readonly mesh: Mesh
  readonly handlers: MeshHandlers
  /** All messages passed to the validator, whatever its result. */
  readonly received: readonly { readonly topic: Topic; readonly text: string; readonly from: NodeId }[]
  /** Peers reported as connected and not yet as disconnected. */
  readonly connected: ReadonlySet<NodeId>
  /** Peers of all `onPeerConnected` calls, in order. */
  readonly connections: readonly NodeId[]
  admits: (peer: NodeId, certificate: Uint8Array) => boolean
  serves: (peer: NodeId) => boolean
  validate: (text: string) => ValidationResult
  answer: MeshHandlers['onRequest']
  publish(topic: Topic, text: string): void
  has(text: string): boolean
  count(text: string): number
  dropped(reason: string): number
}

/** Wraps a mesh for a test. By default it accepts every message and echoes every request. */
export const complianceNode = (made: { readonly mesh: Mesh; dropped(reason: string): number }): ComplianceNode => {
  const received: { topic: Topic; text: string; from: NodeId }[] = []
  const connected = new Set<NodeId>()
  const connections: NodeId[] = []
  const node: ComplianceNode = {
    mesh: made.mesh,
    received,
    connected,
    connections,
    admits: () => true,
    serves: () => true,
    validate: () => 'accept',
    answer: async (_protocol: MeshProtocol, body: Uint8Array) => body,
    handlers: {
      admits: (peer, certificate) => Promise.resolve(node.admits(peer, certificate)),
      serves: (peer) => node.serves(peer),
      async onMessage(topic, message, from) {
        const text = textOf(message)
        received.push({ topic, text, from })
        return node.validate(text)
      },
      onRequest: (protocol, body, from) => node.answer(protocol, body, from),
      onPeerConnected(peer) {
        connections.push(peer)
        connected.add(peer)
      },
      onPeerDisconnected(peer) {
        connected.delete(peer)
      },
    },
    publish: (topic, text) => made.mesh.publish(topic, new TextEncoder().encode(text)),
    has: (text) => received.some((message) => message.text === text),
    count: (text) => received.filter((message) => message.text === text).length,
    dropped: (reason) => made.dropped(reason),
  }
  return node
}

export const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes)
