/** Answers other nodes: passes their calls into the tunnels here, and tells them which tunnels those are. */

import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { type EntityId, type NodeId, notRun, parseEntityId } from '@rollcall/protocol'
import { canRespond, cut, endToEnd, HEADER, Receiver, refuse } from '@rollcall/tunnel'
import type { Downstream } from './call.ts'
import type { Calls } from './tunnel-calls.ts'
import type { TunnelTimes } from './directory.ts'
import type { Locate, Located, Question } from '../relay/routing/locator.ts'
import { fromHeader, JSON_HEADER, LOCATE_PATH, TUNNELS_PATH, toHeader, tunnelLine } from './peer-messages.ts'

/** More than the lines of all tunnels that a node may have. A peer that lags further starts again. */
const UNREAD_BYTES_MAX = 16 * 1024 * 1024

export interface PeerServerInit {
  readonly self: NodeId
  readonly calls: Calls
  readonly tunnels: TunnelTimes
  /** Undefined on an edge node. */
  readonly locate: Locate | undefined
}

export class PeerServer {
  readonly #init: PeerServerInit
  readonly #receivers = new Map<NodeId, Receiver>()
  readonly #watchers = new Map<NodeId, ServerHttp2Stream>()

  constructor(init: PeerServerInit) {
    this.#init = init
  }

  serve(transport: Duplex, peer: NodeId): void {
    this.#receivers.get(peer)?.destroy()
    const receiver = new Receiver(transport, (stream, headers) => this.#onRequest(stream, headers, peer))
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

  #onRequest(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, peer: NodeId): void {
    const { self, calls, tunnels, locate } = this.#init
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
    } else if (path === LOCATE_PATH && locate !== undefined) {
      locate(fromHeader(headers[JSON_HEADER]) as Question).then(
        (found) => answerEdge(stream, found),
        () => cut(stream),
      )
    } else refuse(stream, notRun('not_found', 'this node does not answer this request'))
  }
}

/** The bytes of the call never pass this node, so only the edge node knows how its line ends. */
const answerEdge = async (stream: ServerHttp2Stream, { endLine, ...found }: Located): Promise<void> => {
  if (!canRespond(stream)) return endLine?.('canceled')
  stream.respond({ ':status': endLine ? 200 : 204, [JSON_HEADER]: toHeader(found) })
  if (endLine === undefined) return
  stream.end()
  const outcome = await text(stream).catch(() => '')
  endLine(outcome || 'call_interrupted')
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
