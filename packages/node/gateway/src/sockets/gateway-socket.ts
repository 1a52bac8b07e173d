/**
 * WebSocket that always closes with a code and reason of this API.
 *
 * On protocol errors, the `ws` library calls `close(code)` without a reason: 1009 for large frames, 1007 for invalid
 * UTF-8, 1002 and 1008 for malformed frames. This class replaces those codes. The library keeps reading and discarding
 * input after the close, so that a connection reset cannot destroy the close frame.
 */
import { CLOSE_CODES, type CloseReason } from '@rollcall/protocol'
import { WebSocket } from 'ws'

const BY_LIBRARY: ReadonlyMap<number | undefined, CloseReason> = new Map([
  [1009, 'frame_too_large'],
  [1002, 'malformed'],
  [1007, 'malformed'],
  [1008, 'malformed'],
])

export class GatewaySocket extends WebSocket {
  /** Called once when the node starts the closing handshake. */
  onClosing: ((reason: CloseReason) => void) | undefined

  /** Starts the closing handshake, unless the socket is already closing. */
  closeAs(reason: CloseReason): void {
    if (this.readyState !== WebSocket.OPEN) return
    super.close(CLOSE_CODES[reason].code, reason)
    this.onClosing?.(reason)
  }

  override close(code?: number, data?: string | Buffer): void {
    const reason = data === undefined ? BY_LIBRARY.get(code) : undefined
    if (reason === undefined) super.close(code, data)
    else this.closeAs(reason)
  }
}
