/** How large a message of a server may be, over HTTP and through a pipe. */
import { EndpointFault } from '@rollcall/client'
import { CALL_LIMITS } from '@rollcall/protocol'

export const MESSAGE_BYTES_MAX = CALL_LIMITS.resultBytesMax

export class TooMuch extends EndpointFault {}

export const tooMuch = (bytesMax = MESSAGE_BYTES_MAX): Error => new TooMuch(`sent more than ${bytesMax / 2 ** 20} MiB`)
