/** Reads an MCP server over HTTP with the official client. Loading that client is slow: import this on demand. */
import { Client, type StandardSchemaV1 } from '@modelcontextprotocol/client'
import { CLIENT_VERSION } from '@rollcall/client'
import type { JsonObject } from '@rollcall/protocol'
import { untilAborted } from '../channels/channel.ts'
import { type Listed, readTools } from './tool-list.ts'

/** The probe has a time limit of its own. That of the client is a minute. */
export const PATIENT = { timeout: 2 ** 31 - 1 }

export const newClient = (mode: 'auto' | 'legacy'): Client =>
  new Client({ name: 'rollcall', version: CLIENT_VERSION }, { versionNegotiation: { mode } })

/** The client's own `listTools` caches, stops after 64 pages, and rejects a list because of one odd schema. */
const AS_SENT: StandardSchemaV1<JsonObject> = {
  '~standard': { version: 1, vendor: 'rollcall', validate: (value) => ({ value: value as JsonObject }) },
}

/** @param onList called before each reading of the whole list */
export const listTools = (client: Client, signal: AbortSignal, onList?: () => void): Promise<Listed> =>
  readTools({
    hasTools: client.getServerCapabilities()?.tools !== undefined,
    instructions: client.getInstructions(),
    page: (params) => untilAborted(signal, client.request({ method: 'tools/list', params }, AS_SENT, PATIENT)),
    onList,
  })

/** Asks the server to report changes of its tools. `onEnd` is called if it stops doing so. */
export const subscribe = async (client: Client, onChange: () => void, onEnd: () => void): Promise<void> => {
  client.setNotificationHandler('notifications/tools/list_changed', onChange)
  if (client.getProtocolEra() === 'modern') void (await client.listen({ toolsListChanged: true })).closed.then(onEnd)
}

export const reportsChanges = (client: Client): boolean => client.getServerCapabilities()?.tools?.listChanged === true
