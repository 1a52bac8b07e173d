/** Reads an MCP server with the official client, over any transport. Loading that client is slow: import this on demand. */
import { Client, type StandardSchemaV1 } from '@modelcontextprotocol/client'
import { CLIENT_VERSION, EndpointFault } from '@rollcall/client'
import { isJsonObject, type JsonObject } from '@rollcall/protocol'
import { fittingTools, pick, textIn } from './tools.ts'
import type { Detection } from './types.ts'

/** Of one list of tools, with all its pages. */
export const LIST_BYTES_MAX = 8 * 1024 * 1024
const PAGES_MAX = 1_000
const READS_MAX = 3
/** The probe has a time limit of its own. That of the client is a minute. */
export const PATIENT = { timeout: 2 ** 31 - 1 }
/** An older local server may ignore the request that asks for its generation. */
const SILENCE_MS = 10_000
export const TOOL_MEMBERS = ['name', 'title', 'description', 'inputSchema', 'outputSchema', 'annotations']

export const newClient = (mode: 'auto' | 'legacy'): Client =>
  new Client(
    { name: 'rollcall', version: CLIENT_VERSION },
    { versionNegotiation: { mode, probe: { timeoutMs: SILENCE_MS } } },
  )

/** Settles like `work`, or with the reason of the signal. Not every step of the client follows a signal. */
export const untilAborted = <T>(signal: AbortSignal, work: Promise<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort)
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })

export const describeServer = (client: Client): Pick<Detection, 'name' | 'description' | 'version'> => {
  const { name, title, description, version } = client.getServerVersion() ?? {}
  return { name: textIn(name) ?? textIn(title), description: textIn(description), version: textIn(version) }
}

export interface Listed extends Pick<Detection, 'tools' | 'offersTools' | 'instructions' | 'problem'> {
  /** The server says that other callers may get another list. */
  readonly isPrivate: boolean
}

/** @param onList called before each reading of the whole list */
export const listTools = async (client: Client, signal: AbortSignal, onList?: () => void): Promise<Listed> => {
  const instructions = textIn(client.getInstructions())
  if (client.getServerCapabilities()?.tools === undefined) return { tools: [], instructions, isPrivate: false }
  let previous = ''
  // Pages are no snapshot, so a list of several counts once it was the same twice.
  for (let reads = 0; reads < READS_MAX; reads++) {
    onList?.()
    const { tools, pages, isPrivate } = await readPages(client, signal)
    const listed = { ...fittingTools(tools), offersTools: true, instructions, isPrivate }
    if (pages === 1) return listed
    const text = JSON.stringify(listed)
    if (text === previous) return listed
    previous = text
  }
  return { isPrivate: false, problem: 'the tools changed each time that they were read' }
}

/** The client's own `listTools` caches, stops after 64 pages, and rejects a list because of one odd schema. */
const AS_SENT: StandardSchemaV1<JsonObject> = {
  '~standard': { version: 1, vendor: 'rollcall', validate: (value) => ({ value: value as JsonObject }) },
}

const readPages = async (client: Client, signal: AbortSignal) => {
  const tools: JsonObject[] = []
  let [bytes, isPrivate, params] = [0, false, {}]
  for (let pages = 1; pages <= PAGES_MAX; pages++) {
    const page = await untilAborted(signal, client.request({ method: 'tools/list', params }, AS_SENT, PATIENT))
    if (!Array.isArray(page.tools)) throw new EndpointFault('answered tools/list without a list')
    bytes += JSON.stringify(page).length
    if (bytes > LIST_BYTES_MAX) throw tooMuch()
    for (const tool of page.tools) if (isJsonObject(tool)) tools.push(pick(tool, TOOL_MEMBERS))
    isPrivate ||= page.cacheScope === 'private'
    // An empty text is a cursor, too.
    if ((page.nextCursor ?? null) === null) return { tools, pages, isPrivate }
    if ('cursor' in params && params.cursor === page.nextCursor && page.tools.length === 0) break
    params = { cursor: page.nextCursor }
  }
  throw new EndpointFault('lists its tools in pages without end')
}

export class TooMuch extends EndpointFault {}

export const LOST_ANSWER = 'its answer ended without a result'

export const tooMuch = (bytesMax = LIST_BYTES_MAX): Error => new TooMuch(`sent more than ${bytesMax / 2 ** 20} MiB`)

/** Asks the server to report changes of its tools. `onEnd` is called if it stops doing so. */
export const subscribe = async (client: Client, onChange: () => void, onEnd: () => void): Promise<void> => {
  client.setNotificationHandler('notifications/tools/list_changed', onChange)
  if (client.getProtocolEra() === 'modern') void (await client.listen({ toolsListChanged: true })).closed.then(onEnd)
}

export const reportsChanges = (client: Client): boolean => client.getServerCapabilities()?.tools?.listChanged === true
