/** Registries in this process with real runtimes and gateways, and a server that stands between a node and its link. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { type EntityFields, RollcallClient, systemClock, systemRandom } from '@rollcall/client'
import { holder } from '@rollcall/core'
import { Authenticator } from '@rollcall/http'
import { nativeSigner } from '@rollcall/identity/node'
import { type DeveloperId, nodeIdOf, ok } from '@rollcall/protocol'
import { createRuntime } from '@rollcall/runtime'
import {
  CountingMetrics,
  inlineVerifier,
  MemoryMeshNetwork,
  MemoryStore,
  SeededRandom,
  testClusterSigner,
  testMember,
} from '@rollcall/testkit'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { SETTINGS } from '../../../../registry/runtime/test/support/cluster.ts'
import { LinesLog } from '../../../gateway/test/support/harness.ts'
import { startWithModules } from '../../../gateway/test/support/with-modules.ts'

export const TEAM = `zns:dev:${'a'.repeat(32)}` as DeveloperId
const TOKENS = new Map([
  ['searcher', holder({ subject: 'searcher', scopes: ['search'], teams: [] })],
  ['registrar', holder({ subject: 'registrar', scopes: ['register'], teams: [TEAM] })],
  ['member', holder({ subject: 'member', scopes: ['search'], teams: [TEAM] })],
])
const check = (token: string) => {
  const principal = TOKENS.get(token)
  return principal && ok(principal)
}

/** Returns the key that a `ZyndAgent` of this name has. */
const signerOf = (label: string) => nativeSigner(createHash('sha256').update(`test agent ${label}`).digest())

export const linkTo = (name: string, { url }: { readonly url: string }, more = {}) => ({
  name,
  url,
  token: '',
  allow: 'anyone',
  teams: [],
  ...more,
})

export const clientOf = (url: string, label = 'reader') =>
  new RollcallClient({ registries: [url], signer: signerOf(label), attemptTimeoutMs: 60_000, deadlineMs: 60_000 })

export const startRegistry = async (name: string, settings = {}) => {
  const [log, metrics, store] = [new LinesLog(), new CountingMetrics(), new MemoryStore()]
  await store.open()
  const signer = testMember(signerOf(`node ${name}`))
  const common = { clock: systemClock, random: systemRandom, log, metrics, signer, verifier: inlineVerifier }
  const network = new MemoryMeshNetwork({ clock: systemClock, random: new SeededRandom(name) })
  const mesh = network.createMesh({ nodeId: nodeIdOf(signer.publicKey), join: [], metrics })
  const ports = { store, mesh, clusterKey: testClusterSigner.publicKey, onFault: assert.ifError }
  const runtime = await createRuntime({ ...common, settings: SETTINGS, ...ports })
  await runtime.start()
  await runtime.buildIndex()
  const gateway = await startWithModules(
    {
      ...common,
      registry: runtime.registry,
      info: { name, version: 'test', url: '' },
      authenticator: new Authenticator({ sources: [{ check }], clock: systemClock }),
    },
    {
      'links.refresh_seconds': 0.05,
      'links.timeout_ms': 60_000,
      'limits.registrations_per_address_per_minute': 0,
      ...settings,
    },
  )
  const { url } = gateway
  const get = async (path: string, token?: string) => {
    const response = await fetch(url + path, {
      headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    })
    return { status: response.status, body: JSON.parse(await response.text()) }
  }
  return {
    url,
    log,
    metrics,
    index: runtime.inside.projection.index,
    get,
    /** The key follows from `label`. */
    register: async (fields: EntityFields & { readonly name: string }, label = fields.name) =>
      (await clientOf(url, label).register({ entity_url: 'http://127.0.0.1:1', ...fields })).entity_id,
    /** Searches entities of any status, also in the links. */
    search: async (query: string, token?: string) =>
      (await get(`/v1/search?federated=true&status=any&${query}`, token)).body,
    /** Waits until all links have answered a request for their filter that began after this call. */
    async filtersRead(): Promise<void> {
      const startedMs = performance.now()
      await until(30_000, 'the filters', async () => {
        const passedSeconds = (performance.now() - startedMs) / 1000
        const { links } = (await get('/v1/links', 'member')).body
        return links.every(
          (link: { filter_age_seconds?: number }) => (link.filter_age_seconds ?? 1e9) + 0.06 < passedSeconds,
        )
      })
    },
    async stop(): Promise<void> {
      for (const part of [gateway, runtime]) await part.stop()
      await store.close()
    },
  }
}

export type Registry = Awaited<ReturnType<typeof startRegistry>>

export const namesIn = (answer: { results: { name: string }[] }): string[] => answer.results.map(({ name }) => name)

type Tamper = (answer: ReturnType<typeof JSON.parse>, response: ServerResponse) => unknown

/** Passes requests to a registry. `onSearch` and `onFilter` may change the answer, or return false if they have taken over. */
export const startRelay = async (target: { url: string }) => {
  const relay = {
    url: '',
    requests: [] as IncomingMessage[],
    filterAnswers: [] as { status: number; bytes: number }[],
    onSearch: undefined as Tamper | undefined,
    onFilter: undefined as Tamper | undefined,
    searches: () => relay.requests.filter(({ method }) => method === 'POST').length,
    stop: () => server.close().closeAllConnections(),
  }
  const pass = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    relay.requests.push(request)
    const isSearch = request.method === 'POST'
    const headers = { 'if-none-match': request.headers['if-none-match'] ?? '' }
    const real = await fetch(
      target.url + request.url,
      isSearch ? { method: 'POST', body: await text(request) } : { headers },
    )
    const body = await real.text()
    const answer = body === '' ? undefined : JSON.parse(body)
    if (!isSearch) relay.filterAnswers.push({ status: real.status, bytes: body.length })
    if ((isSearch ? relay.onSearch : relay.onFilter)?.(answer, response) === false) return
    response.writeHead(real.status, { etag: real.headers.get('etag') ?? '' }).end(JSON.stringify(answer))
  }
  const server = createServer((request, response) => void pass(request, response).catch(() => response.destroy()))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  relay.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return relay
}
