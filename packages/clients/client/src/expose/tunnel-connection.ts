/** One WebSocket of a tunnel: the handshake (R3), then a session in which the node sends the requests. */
import {
  callTunnelId,
  type DeveloperId,
  type EntityId,
  formatKey,
  formatSignature,
  parseJsonObject,
  parseNodeId,
  type Signer,
  textsIn,
  tunnelProofBytes,
} from '@rollcall/protocol'
import {
  MESSAGE_BYTES_MAX,
  type OnPlainRequest,
  type OnRequest,
  PlainReceiver,
  Receiver,
  SILENCE_MS,
  socketStream,
} from '@rollcall/tunnel'
import { NodeSocket } from '../node-socket.ts'

export interface ConnectionInit {
  readonly registry: string
  readonly id: EntityId
  readonly signer: Signer
  /** A managed team needs one. */
  readonly token?: string | undefined
  readonly team?: DeveloperId
  readonly onRequest: OnRequest & OnPlainRequest
  /** `url` stands for the exposed port at the relay of this node. */
  readonly onOpen: (url: string) => void
  readonly onNodes: (urls: readonly string[]) => void
}

/** Time in which other nodes learn of the next tunnel, while this one still takes their calls. */
const OVERLAP_MS = 500

export class TunnelConnection {
  /** Resolves with the reason when another connection is needed. After `moved`, this one still works. */
  readonly left: Promise<string>
  readonly closed: Promise<void>
  readonly #socket: NodeSocket
  #receiver: Receiver | PlainReceiver | undefined

  constructor(init: ConnectionInit) {
    const path = init.team === undefined ? '/v1/tunnel' : '/v1/calls/tunnel'
    const socket = new NodeSocket(init.registry.replace(/^http/i, 'ws') + path, MESSAGE_BYTES_MAX, init.token)
    this.#socket = socket
    this.closed = new Promise((resolve) => socket.once('close', () => resolve()))
    this.left = new Promise((leave) => {
      const silence = setTimeout(() => {
        leave(`no answer for ${SILENCE_MS / 1000} s`)
        socket.terminate()
      }, SILENCE_MS)
      socket.on('ping', () => silence.refresh()).on('error', (error) => leave(error.message || 'connection failed'))
      socket.once('close', () => {
        clearTimeout(silence)
        leave('connection closed')
      })
      socket.on('message', (data, isBinary) => {
        silence.refresh()
        if (!isBinary) this.#onText(String(data), init, leave)
      })
    })
  }

  /** Closes after the running calls. */
  retire(afterMs: number = OVERLAP_MS): void {
    setTimeout(() => (this.#receiver === undefined ? this.terminate() : this.#receiver.close()), afterMs).unref()
  }

  terminate(): void {
    this.#socket.terminate()
  }

  #onText(text: string, init: ConnectionInit, leave: (reason: string) => void): void {
    const { id, signer, team, onRequest } = init
    const plain = team !== undefined
    const frame = parseJsonObject(text) ?? {}
    const node = typeof frame.node_id === 'string' ? parseNodeId(frame.node_id) : undefined
    init.onNodes(textsIn(frame.nodes))
    if (frame.type === 'challenge' && node !== undefined && typeof frame.nonce === 'string') {
      const signature = formatSignature(
        signer.sign(tunnelProofBytes(team === undefined ? id : callTunnelId(id, team), node, frame.nonce)),
      )
      this.#socket.send(
        JSON.stringify({
          type: 'hello',
          entity_id: id,
          team,
          public_key: formatKey(signer.publicKey),
          signature,
          plain,
        }),
      )
    } else if (frame.type === 'welcome' && typeof frame.url === 'string' && this.#receiver === undefined) {
      this.#receiver = plain
        ? new PlainReceiver(this.#socket, onRequest)
        : new Receiver(socketStream(this.#socket), onRequest)
      init.onOpen(frame.url)
    } else if (frame.type === 'moved') leave('the node asks its agents to move')
    else if (frame.type === 'error')
      leave(
        textsIn([frame.message ?? ''])
          .join('')
          .replace(/\p{C}/gu, ' '),
      )
  }
}
