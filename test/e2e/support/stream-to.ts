import type { ServerResponse } from 'node:http'
import { pipeline, type Readable } from 'node:stream'

/** Sends a body to a client that may have left while it waited. `pipeline` alone would throw in that case. */
export const streamTo = (response: ServerResponse, body: Readable): void => {
  if (response.destroyed) body.destroy()
  else pipeline(body, response, () => undefined)
}
