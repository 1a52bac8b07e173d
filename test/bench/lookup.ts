/** Measures look-ups by id beside a bare Fastify route that returns the same bytes. Both take turns, so that they share the noise. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { putClock, putEntry } from '@rollcall/core'
import { entryDelta } from '@rollcall/protocol'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { BenchNodes } from './bench-node.ts'
import type { BareCommand } from './load/bare-route.ts'
import { CommandProcess } from './load/command-process.ts'
import { median } from './ratios.ts'
import { registered } from './seed/entity.ts'
import { writeStore } from './seed/stores.ts'

const ENTITIES = 1_000
const CONNECTIONS = 16
/** The first round compiles the code and is not measured. */
const ROUNDS = 4

interface Server {
  readonly name: string
  readonly url: string
  /** Further header lines of each request. */
  readonly headers?: string
  /** Returns the CPU time since the last call. */
  look(): Promise<{ readonly cpuMs: number }>
}

/** Sends requests one after the other on one connection. HTTP clients would use more time than the servers. */
const ask = async ({ url, headers = '' }: Server, paths: readonly string[], count: number): Promise<void> => {
  const { hostname, port } = new URL(url)
  const socket = connect(Number(port), hostname).setEncoding('latin1')
  try {
    for (let sent = 0; sent < count; sent++) {
      socket.write(`GET ${paths[sent % paths.length]} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`)
      let text = ''
      while (!text.endsWith('}')) text += (await once(socket, 'data'))[0]
      if (!text.startsWith('HTTP/1.1 200')) throw new Error(`look-up failed: ${text}`)
    }
  } finally {
    socket.destroy()
  }
}

export const compare = async (
  servers: readonly Server[],
  paths: readonly string[],
  { each, rounds = ROUNDS }: { readonly each: number; readonly rounds?: number },
): Promise<Figure[]> => {
  const totals = servers.map((server) => ({ server, cpuMs: 0, tookMs: 0 }))
  for (let round = 0; round < rounds; round++) {
    for (const total of totals) {
      await total.server.look()
      const startedMs = performance.now()
      await Promise.all(Array.from({ length: CONNECTIONS }, () => ask(total.server, paths, each)))
      if (round === 0) continue
      total.tookMs += performance.now() - startedMs
      total.cpuMs += (await total.server.look()).cpuMs
    }
  }
  const requests = (rounds - 1) * CONNECTIONS * each
  return totals.flatMap(({ server, cpuMs, tookMs }) => [
    { what: server.name, value: (1_000 * requests) / tookMs, unit: '/s' },
    { what: '… CPU time per request', value: (1_000 * cpuMs) / requests, unit: 'µs' },
  ])
}

const run = async ({ quick }: BenchOptions): Promise<readonly Figure[]> => {
  const all = await BenchNodes.of(1, ['limits.reads_per_address_per_minute=0'])
  const bare = new CommandProcess<BareCommand>(new URL('./load/bare-route.ts', import.meta.url))
  try {
    const [node] = all.nodes
    if (node === undefined) throw new Error('no node')
    const wallMs = Date.now()
    const records = Array.from({ length: ENTITIES }, (_, number) => registered(number, wallMs))
    await writeStore(node.dataDir, [...records.map((record) => putEntry(entryDelta(record))), putClock(wallMs)])
    await node.start({ join: [] })
    const paths = records.map(({ id }) => `/v1/entities/${id}`)
    const text = await (await fetch(node.url + paths[0])).text()
    const { url } = await bare.do<{ readonly url: string }>({ type: 'start', text })
    const servers: readonly Server[] = [
      { name: 'look-ups by id', url: node.url, look: () => node.look() },
      { name: 'bare Fastify route', url, look: () => bare.do({ type: 'look' }) },
    ]
    await compare(servers, paths, { each: 1_000, rounds: 2 })
    const rounds: Figure[][] = []
    while (rounds.length < (quick ? 1 : 3)) rounds.push(await compare(servers, paths, { each: 100, rounds: 20 }))
    const ratioOf = ([ours, , theirs]: Figure[]): number => ours.value / theirs.value
    const ratio = median(rounds.map(ratioOf))
    const figures = rounds.find((round) => ratioOf(round) === ratio) ?? []
    return [...figures, { what: 'ratio of the rates', value: ratio, unit: '×', goal: { is: 'at least', value: 0.65 } }]
  } finally {
    await bare.end()
    await all.stop()
  }
}

export const lookup: Bench = { name: 'lookup', what: 'look-ups by id beside a bare Fastify route', run }
