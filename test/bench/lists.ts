/**
 * Measures the answers for the tools of other projects, on a node with a hundred thousand active entities: the longest block of
 * the event loop for whole lists, the time of single pages, and the memory if clients request lists without reading.
 */
import { connect, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { loadNodeKey } from '@rollcall/data'
import { type EntityRecord, type JsonObject, parseJsonObject } from '@rollcall/protocol'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { PAGE_KINDS, type PageKind, type PageRequest } from './list-pages.ts'
import { activeRows } from './seed/active.ts'
import { writeStore } from './seed/stores.ts'

const SETTINGS = [
  'heartbeat.inactive_threshold_seconds=3000',
  'limits.socket_idle_seconds=3600',
  'limits.reads_per_address_per_minute=0',
]
const LISTS = ['/v1/discovery/prometheus', '/v1/discovery/traefik', '/v1/catalog/services']
const SILENT_CLIENTS = 20
/** Requests per list. The first ones build indexes and compile the code. */
const ROUNDS = 5
/** Maximum time for one kind of page. */
const PAGES_MS = 60_000

const measureList = async (node: BenchNode, path: string): Promise<readonly Figure[]> => {
  const times: number[] = []
  const blocks: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    await node.look()
    const startedMs = performance.now()
    const response = await fetch(node.url + path)
    await response.arrayBuffer()
    if (!response.ok) throw new Error(`${path} returned ${response.status}`)
    times.push(performance.now() - startedMs)
    blocks.push((await node.look()).longestOwnMs)
  }
  const steady = blocks.slice(2)
  return [
    { what: `${path}, fastest`, value: Math.min(...times), unit: 'ms' },
    { what: '… longest block at first', value: Math.max(...blocks), unit: 'ms' },
    { what: '… longest block later', value: Math.max(...steady), unit: 'ms', goal: { is: 'at most', value: 20 } },
  ]
}

const send = async (node: BenchNode, { path, body }: PageRequest): Promise<JsonObject> => {
  const headers = { accept: 'application/json, text/event-stream', 'content-type': 'application/json' }
  const response = await fetch(
    node.url + path,
    body === undefined ? { headers } : { method: 'POST', headers, body: JSON.stringify(body) },
  )
  const text = await response.text()
  if (!response.ok) throw new Error(`${path} returned ${response.status}: ${text}`)
  return parseJsonObject(text) ?? {}
}

const measurePage = async (
  node: BenchNode,
  { what, request }: PageKind,
  entities: readonly EntityRecord[],
): Promise<readonly Figure[]> => {
  const [cpuMs, tookMs]: [number[], number[]] = [[], []]
  let previous: JsonObject = {}
  let [firstMs, endMs] = [0, Number.POSITIVE_INFINITY]
  for (const [number, entity] of entities.entries()) {
    if (performance.now() > endMs) break
    await node.look()
    const startedMs = performance.now()
    previous = await send(node, request(entity, previous))
    const endedMs = performance.now()
    const look = await node.look()
    if (number === 0) [firstMs, endMs] = [endedMs - startedMs, endedMs + PAGES_MS]
    if (number < entities.length / 2) continue
    cpuMs.push(look.cpuMs)
    tookMs.push(endedMs - startedMs)
  }
  const at = (values: readonly number[], share: number): number =>
    [...values].sort((a, b) => a - b)[Math.floor(values.length * share)] ?? Number.NaN
  return [
    { what: `${what}: CPU time, p50`, value: at(cpuMs, 0.5), unit: 'ms' },
    { what: '… first request', value: firstMs, unit: 'ms' },
    { what: '… time until answered, p50', value: at(tookMs, 0.5), unit: 'ms' },
    { what: '… p99', value: at(tookMs, 0.99), unit: 'ms', goal: { is: 'at most', value: 20 } },
  ]
}

/** Requests a list from many connections that never read. Returns the growth of the memory in megabytes. */
const unreadMb = async (node: BenchNode, path: string): Promise<number> => {
  const before = (await node.look()).residentBytes
  const { hostname, port } = new URL(node.url)
  const sockets: Socket[] = []
  for (let client = 0; client < SILENT_CLIENTS; client++) {
    const socket = connect(Number(port), hostname).pause()
    // The node closes connections that do not read.
    socket.on('error', () => {})
    socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
    sockets.push(socket)
  }
  let most = before
  for (let second = 0; second < 10; second++) {
    await pause(1_000)
    most = Math.max(most, (await node.look()).residentBytes)
  }
  for (const socket of sockets) socket.destroy()
  return (most - before) / 1e6
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const count = quick ? 5_000 : 100_000
  const all = await BenchNodes.of(1, SETTINGS)
  try {
    const [node] = all.nodes
    if (node === undefined) throw new Error('no node')
    say(`signing registrations and heartbeats of ${count} entities`)
    const { nodeId: home } = await loadNodeKey(node.dataDir)
    const servers: EntityRecord[] = []
    await writeStore(node.dataDir, activeRows(count, home, servers))
    say('starting the node')
    await node.start({ join: [] })
    const { active } = await node.state()
    const figures: Figure[] = [{ what: 'active entities', value: active, unit: '' }]
    for (const path of LISTS) figures.push(...(await measureList(node, path)))
    for (const kind of PAGE_KINDS) figures.push(...(await measurePage(node, kind, servers)))
    const growth = await unreadMb(node, '/v1/discovery/traefik')
    return [...figures, { what: `memory for ${SILENT_CLIENTS} clients that do not read`, value: growth, unit: 'MB' }]
  } finally {
    await all.stop()
  }
}

export const lists: Bench = {
  name: 'lists',
  what: 'lists and pages for the tools of other projects, with 100 000 active entities',
  run,
}
