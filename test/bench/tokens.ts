/** Measures look-ups and searches at a node that requires tokens beside an open one. Both take turns. */
import { putClock, putDecision, putEntry } from '@rollcall/core'
import { decide, loadConfig } from '@rollcall/node'
import { decodeDecision, entryDelta, hashOfToken } from '@rollcall/protocol'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { compare } from './lookup.ts'
import { registered } from './seed/entity.ts'
import { writeStore } from './seed/stores.ts'

const ENTITIES = 1_000
const TOKEN = `rcc_${'a'.repeat(43)}`
const UNLIMITED = 'limits.reads_per_address_per_minute=0'
/** Many short rounds, so that both nodes share the noise of the machine. */
const ROUNDS = 31

const grantFor = async ({ settings }: BenchNode, nowMs: number) => {
  const loaded = loadConfig({ set: settings }, {})
  if (!loaded.ok) throw new Error(loaded.problems.join())
  const grant = {
    sha256: hashOfToken(TOKEN),
    scopes: ['search'],
    teams: [],
    expiresAtMs: nowMs + 86_400_000,
    note: '',
  } as const
  const decision = decodeDecision(await decide(loaded.config, { kind: 'grant', subjects: [], grant, nowMs }))
  if (!decision.ok) throw new Error(decision.message)
  return putDecision(decision.value)
}

const run = async ({ quick }: BenchOptions): Promise<readonly Figure[]> => {
  const clusters = [await BenchNodes.of(1, [UNLIMITED]), await BenchNodes.of(1, [UNLIMITED, 'access.read=token'])]
  try {
    const wallMs = Date.now()
    const records = Array.from({ length: ENTITIES }, (_, number) => registered(number, wallMs))
    const nodes = clusters.flatMap((cluster) => cluster.nodes)
    for (const node of nodes) {
      const entries = records.map((record) => putEntry(entryDelta(record)))
      await writeStore(node.dataDir, [...entries, putClock(wallMs), await grantFor(node, wallMs)])
      await node.start({ join: [] })
    }
    const servers = nodes.map((node, at) => ({
      name: at === 0 ? 'open' : 'with a token',
      url: node.url,
      headers: at === 0 ? '' : `Authorization: Bearer ${TOKEN}\r\n`,
      look: () => node.look(),
    }))
    const measure = async (what: string, paths: readonly string[], each: number): Promise<Figure[]> => {
      const figures = await compare(servers, paths, { each, rounds: quick ? 6 : ROUNDS })
      const [open = 0, closed = 0] = figures.filter(({ unit }) => unit === '/s').map(({ value }) => value)
      const kept = {
        what: '… rate kept',
        value: (100 * closed) / open,
        unit: '%',
        goal: { is: 'at least', value: 90 },
      } as const
      return [
        ...figures.map((figure) => (figure.unit === '/s' ? { ...figure, what: `${what}, ${figure.what}` } : figure)),
        kept,
      ]
    }
    const words = records.map(({ profile }) => `/v1/search?status=any&limit=10&q=${encodeURIComponent(profile.name)}`)
    return [
      ...(await measure(
        'look-ups by id',
        records.map(({ id }) => `/v1/entities/${id}`),
        200,
      )),
      ...(await measure('searches by word', words, 25)),
    ]
  } finally {
    for (const cluster of clusters) await cluster.stop()
  }
}

export const tokens: Bench = { name: 'tokens', what: 'look-ups and searches with a required token, and without', run }
