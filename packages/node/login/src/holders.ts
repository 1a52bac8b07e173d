/** Finds the developers that hold the handles in grants and claims. An edge node has no claims, and asks a full node. */
import { type Clock, holder, type Log } from '@rollcall/core'
import { Connections, field, inQuery, requestHeaders, statementWriter } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { readUpTo } from '@rollcall/outbound'
import {
  type DeveloperId,
  isJsonObject,
  LIMITS,
  ok,
  parseDeveloperId,
  parseJsonObject,
  type Signer,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

export interface Holders {
  get(handle: string): DeveloperId | undefined
  /** Returns a promise if `get` is not current for these handles yet. It never rejects. */
  load?(handles: readonly string[]): Promise<unknown> | undefined
}

const PATH = '/v1/login/holders'

export const holdersRoute: Route = route({
  id: 'listHolders',
  endpoint: `GET ${PATH}`,
  access: 'everyone',
  cost: 'read',
  served: 'forwarded',
  needsReady: true,
  docs: 'unlisted',
  query: inQuery({ handles: field.words() }),
  handler: ({ context: { registry }, query: { handles } }) =>
    ok({ holders: Object.fromEntries(handles.map((handle) => [handle, registry.names.holderOf(handle)?.id])) }),
})

interface RemoteInit {
  readonly fullNodeUrls: () => readonly string[]
  readonly signer: Signer
  readonly clock: Clock
  readonly log: Log
}

const KEPT_MAX = 50_000
const FRESH_MS = 10_000
const TIMEOUT_MS = 2_000
const ANSWER_BYTES_MAX = 1024 * 1024
const NODES_ASKED_MAX = 3
const EDGE = { principal: holder({ subject: 'edge', scopes: ['search'], teams: [] }), address: '', isDenied: false }

/** Keeps the last answers while no full node answers. */
export const remoteHolders = ({ fullNodeUrls, signer, clock, log }: RemoteInit): Holders => {
  const known = new LruMap<string, { readonly id: DeveloperId | undefined; readonly atMs: number }>(KEPT_MAX)
  const loading = new Map<string, Promise<void>>()
  const [connections, statementOf] = [new Connections(), statementWriter(signer, clock)]
  /** Grows when a node fails, so that the next request begins with another one. */
  let turn = 0

  const askNode = async (url: string, handles: readonly string[]) => {
    const headers = requestHeaders({}, { requestId: 'holders', address: '', statement: statementOf(EDGE) })
    const path = `${PATH}?handles=${handles.join()}`
    const late = new AbortController()
    const cancel = clock.schedule(TIMEOUT_MS, () => late.abort())
    const request = { method: 'GET', path, headers, body: '', isRepeatable: false, idleMs: TIMEOUT_MS }
    const outcome = await connections.send(url, request, late.signal)
    const bytes =
      outcome.kind === 'failed' ? '' : await readUpTo(outcome.response.body, ANSWER_BYTES_MAX).catch(() => '')
    cancel()
    return parseJsonObject(String(bytes ?? ''))?.holders
  }

  const ask = async (handles: readonly string[]): Promise<void> => {
    const urls = fullNodeUrls()
    for (let asked = 0; asked < Math.min(urls.length, NODES_ASKED_MAX); asked++, turn++) {
      const holders = await askNode(urls[turn % urls.length] ?? '', handles)
      if (!isJsonObject(holders)) continue
      const atMs = clock.monotonicMs()
      for (const handle of handles) known.set(handle, { id: parseDeveloperId(String(holders[handle])), atMs })
      return
    }
    log.warn('holders of handles not loaded from a full node; tokens may lack their teams')
  }

  return {
    get: (handle) => known.get(handle)?.id,
    load: (handles) => {
      const old = handles.filter(
        (handle) => clock.monotonicMs() - (known.peek(handle)?.atMs ?? Number.NEGATIVE_INFINITY) >= FRESH_MS,
      )
      const missing = old.filter((handle) => !loading.has(handle))
      while (missing.length > 0) {
        const batch = missing.splice(0, LIMITS.queryFilterValuesMax)
        const done = ask(batch).then(() => {
          for (const handle of batch) loading.delete(handle)
        })
        for (const handle of batch) loading.set(handle, done)
      }
      return old.length === 0 ? undefined : Promise.all(old.map((handle) => loading.get(handle)))
    },
  }
}
