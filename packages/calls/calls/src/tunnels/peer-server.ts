/** Answers other nodes: passes their calls into the tunnels here, and tells them which tunnels those are. */

import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { Duplex } from 'node:stream'
import { type EntityId, type NodeId, notRun, parseEntityId } from '@rollcall/protocol'
import { cut, endToEnd, HEADER, Receiver, refuse } from '@rollcall/tunnel'
import type { Downstream } from './call.ts'
import type { TunnelTimes } from './directory.ts'
import { LOCATE_PATH, TUNNELS_PATH, tunnelLine } from './peer-messages.ts'
import type { TunnelCalls } from './tunnel-calls.ts'

/** More than the lines of all tunnels that a node may have. A peer that lags further starts again. */
const UNREAD_BYTES_MAX = 16 * 1024 * 1024

export type OnRequest = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void

export interface PeerServerInit {
  readonly self: NodeId
  readonly calls: TunnelCalls
  readonly tunnels: TunnelTimes
}

export class PeerServer {
  readonly #init: PeerServerInit
  readonly #receivers = new Map<NodeId, Receiver>()
  readonly #watchers = new Map<NodeId, ServerHttp2Stream>()

  constructor(init: PeerServerInit) {
    this.#init = init
  }

  serve(transport: Duplex, peer: NodeId, onLocate: OnRequest | undefined): void {
    this.#receivers.get(peer)?.destroy()
    const receiver = new Receiver(transport, (stream, headers) => this.#onRequest(stream, headers, peer, onLocate))
    this.#receivers.set(peer, receiver)
    transport.once('close', () => {
      if (this.#receivers.get(peer) !== receiver) return
      this.#receivers.delete(peer)
      this.#watchers.delete(peer)
    })
  }

  announce(id: EntityId, openedMs: number): void {
    for (const stream of this.#watchers.values()) {
      if (stream.writableLength > UNREAD_BYTES_MAX) cut(stream)
      else if (stream.writable) stream.write(tunnelLine(id, openedMs))
    }
  }

  async flush(): Promise<void> {
    await Promise.all([...this.#receivers.values()].map((receiver) => receiver.flush()))
  }

  stop(): void {
    for (const receiver of this.#receivers.values()) receiver.destroy()
  }

  #onRequest(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    peer: NodeId,
    onLocate: OnRequest | undefined,
  ): void {
    const { self, calls, tunnels } = this.#init
    const agent = parseEntityId(String(headers[HEADER.agent]))
    const { ':method': method, ':path': path } = headers
    if (agent !== undefined) {
      const passed = Object.assign(endToEnd(headers), { ':method': method, ':path': path })
      const call = calls.start({ agent, node: self, downstream: downstreamOf(stream), headers: passed, shares: [] })
      if (!call.ok) refuse(stream, call)
    } else if (path === TUNNELS_PATH) {
      this.#watchers.set(peer, stream)
      stream.respond({ ':status': 200 })
      stream.write([...tunnels].map((tunnel) => tunnelLine(...tunnel)).join(''))
    } else if (path === LOCATE_PATH && onLocate !== undefined) {
      onLocate(stream, headers)
    } else refuse(stream, notRun('not_found', 'this node does not answer this request'))
  }
}

const downstreamOf = (stream: ServerHttp2Stream): Downstream => ({
  body: stream.endAfterHeaders ? undefined : stream,
  respond: (status, head) => {
    // Node.js ends such an answer at once. With a length, the other node would reset it (see `Sender.cancel`).
    const headers = endToEnd(head, (name) => status === 205 && name === 'content-length')
    stream.respond(Object.assign(headers, { ':status': status }))
    return stream
  },
  fail: (failure) => refuse(stream, failure),
  onClose: (listener) => stream.once('close', listener),
})
