/** Measures the search for single tools on the public sets in the folder ROLLCALL_PUBLIC_SETS. */
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { text as readText } from 'node:stream/consumers'
import { RollcallClient } from '@rollcall/client'
import { cutText, LIMITS } from '@rollcall/protocol'
import { readWordVectors } from '../../packages/node/node/src/word-vectors.ts'
import { NativeSession } from '../e2e/support/native-agent.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { type PublicDocument, type PublicSet, readEveryday, readSet } from './public-sets.ts'
import { startEngine } from './tool-engines.ts'
import { namedFigure, recallFigures, weakAnswers, weakFigures } from './tool-quality.ts'

/** One heartbeat keeps a server active for the whole run. */
export const SETTINGS = [
  'heartbeat.inactive_threshold_seconds=3000',
  'limits.reads_per_address_per_minute=0',
  'limits.registrations_per_address_per_minute=0',
]
const HEADERS = { accept: 'application/json, text/event-stream', 'content-type': 'application/json' }

const AT_ONCE = 50

/** Servers with tools get a session, which ends with the node. The others count only for the vocabulary. */
const register = async ({ url }: BenchNode, { id, name, description, tools = [] }: PublicDocument): Promise<void> => {
  const agent = new ZyndAgent(id)
  const client = new RollcallClient({
    registries: [url],
    signer: agent.signer,
    attemptTimeoutMs: 60_000,
    deadlineMs: 60_000,
  })
  const texts = { name: cutText(name, LIMITS.nameCharsMax), summary: cutText(description, LIMITS.summaryCharsMax) }
  await client.register({ ...texts, entity_url: `http://127.0.0.1:1/${agent.id}`, ...(tools.length > 0 && { tools }) })
  if (tools.length > 0) await (await NativeSession.open(url, [agent])).beat(agent)
}

export const registerAll = async (node: BenchNode, { documents }: PublicSet): Promise<void> => {
  for (let start = 0; start < documents.length; start += AT_ONCE)
    await Promise.all(documents.slice(start, start + AT_ONCE).map((one) => register(node, one)))
}

const ask = async (node: BenchNode, agent: Agent, via: string, query: string) => {
  const call = { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'find_tools', arguments: { query } } }
  const startedMs = performance.now()
  const sent =
    via === 'API'
      ? request(`${node.url}/v1/tools?${new URLSearchParams({ q: query })}`, { agent }).end()
      : request(`${node.url}/mcp`, { agent, method: 'POST', headers: HEADERS }).end(JSON.stringify(call))
  const body = await readText((await once(sent, 'response'))[0])
  const tookMs = performance.now() - startedMs
  const json = via === 'API' ? body : JSON.parse(body.slice(body.indexOf('{'))).result.content[0].text
  const { tools, complete = true } = JSON.parse(json)
  if (tools === undefined) throw new Error(`search for ${JSON.stringify(query)} returned ${body}`)
  return { tookMs, bytes: Buffer.byteLength(body), hits: tools.length, complete }
}

const at = (values: number[], share: number): number =>
  values.sort((a, b) => a - b)[Math.floor(values.length * share)] ?? Number.NaN

export const costVia = async (
  node: BenchNode,
  via: string,
  { queries }: PublicSet,
  rounds: number,
  msMax = 10,
): Promise<Figure[]> => {
  const agent = new Agent({ keepAlive: true })
  await until(600_000, 'all tools', async () => (await ask(node, agent, via, 'file')).complete)
  for (const { text } of queries) await ask(node, agent, via, text)
  const [tookMs, cpuMs, bytes]: [number[], number[], number[]] = [[], [], []]
  await node.look()
  for (const { text } of Array.from({ length: rounds }, () => queries).flat()) {
    const answer = await ask(node, agent, via, text)
    tookMs.push(answer.tookMs)
    cpuMs.push((await node.look()).cpuMs)
    if (answer.hits === 5) bytes.push(answer.bytes)
  }
  agent.destroy()
  return [
    { what: `${via}: CPU time of the node, p50`, value: at(cpuMs, 0.5), unit: 'ms' },
    { what: `${via}: CPU time, p99`, value: at(cpuMs, 0.99), unit: 'ms' },
    { what: `${via}: time until answered, p50`, value: at(tookMs, 0.5), unit: 'ms' },
    {
      what: `${via}: time until answered, p99`,
      value: at(tookMs, 0.99),
      unit: 'ms',
      goal: { is: 'at most', value: msMax },
    },
    { what: `${via}: five hits, median`, value: at(bytes, 0.5), unit: 'bytes', goal: { is: 'at most', value: 1_500 } },
  ]
}

export const setNamed = (name: string): PublicSet => {
  const folder = process.env.ROLLCALL_PUBLIC_SETS
  if (folder === undefined)
    throw new Error('ROLLCALL_PUBLIC_SETS is not set; expected the folder that docs/evidence.md describes')
  return readSet(folder, name)
}

const cost = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const [catalog, rounds] = [setNamed('mcp-catalog'), quick ? 1 : 5]
  const all = await BenchNodes.of(1, SETTINGS)
  try {
    const [node] = all.nodes
    if (node === undefined) throw new Error('no node')
    say(`registering ${catalog.documents.length} servers`)
    await node.start({ join: [] })
    await registerAll(node, catalog)
    say('searching')
    return [...(await costVia(node, 'API', catalog, rounds)), ...(await costVia(node, 'MCP', catalog, rounds))]
  } finally {
    await all.stop()
  }
}

const quality = async ({ quick }: BenchOptions): Promise<readonly Figure[]> => {
  const [vectors, end] = [await readWordVectors(), new AbortController()]
  const [sets, catalog] = [['toole', 'bfcl-live', 'livemcp'].map(setNamed), setNamed('mcp-catalog')]
  const everyday = readEveryday(`${process.env.ROLLCALL_PUBLIC_SETS}/../everyday`)
  try {
    const engine = await startEngine(vectors, end.signal)
    const figures: Figure[] = []
    for (const set of [everyday, ...sets]) figures.push(...(await recallFigures(set, engine)))
    if (quick) return figures
    figures.push(...(await recallFigures(catalog, engine)), await namedFigure(catalog, engine))
    return [...figures, ...(await weakFigures(weakAnswers(sets, catalog, engine, vectors)))]
  } finally {
    end.abort()
  }
}

export const findTools: Bench = {
  name: 'find-tools',
  what: 'time and size of searches among the tools of a public catalog',
  run: cost,
}
export const findQuality: Bench = {
  name: 'find-quality',
  what: 'recall of the search for tools, and weak answers, on public sets',
  run: quality,
}
