/** Responds to requests that Node cannot parse, in the common error format. */

import type { Duplex } from 'node:stream'
import { fail } from '@rollcall/protocol'
import type { HttpContext } from '../context.ts'
import { makeRequestId } from '../request-id.ts'
import { writeFailure } from './raw-response.ts'

const STATUS: Readonly<Record<string, number>> = { HPE_HEADER_OVERFLOW: 431, ERR_HTTP_REQUEST_TIMEOUT: 408 }

export const handleClientError =
  (context: HttpContext) =>
  (error: Error & { readonly code?: string }, socket: Duplex): void => {
    // The client is gone.
    if (error.code === 'ECONNRESET' || !socket.writable) {
      socket.destroy()
      return
    }
    const requestId = makeRequestId(context.random)
    context.log.debug('malformed request rejected', { requestId, reason: error.message })
    const status = STATUS[error.code ?? ''] ?? 400
    const failure =
      status === 431
        ? fail('payload_too_large', 'request headers too large')
        : status === 408
          ? fail('timeout', 'the request was not received in time')
          : fail('malformed', 'invalid HTTP request')
    writeFailure(socket, failure, { requestId, nowMs: context.clock.wallMs(), status })
  }
