/** Measures the index behind DNS and Consul's API, on a node with a hundred thousand active entities. */
import { Resolver } from 'node:dns/promises'
import { putClock, putEntry, type StoreOp } from '@rollcall/core'
import { loadNodeKey } from '@rollcall/data'
import { entryDelta, makeDeveloperRecord, type NodeId } from '@rollcall/protocol'
import { Developer } from '../../packages/registry/runtime/test/support/developer.ts'
import { freePort } from '../e2e/support/free-port.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { beatRow, entitySigner, registered } from './seed/entity.ts'
import { writeStore } from './seed/stores.ts'

const SETTINGS = [
  'heartbeat.inactive_threshold_seconds=3000',
  'limits.socket_idle_seconds=3600',
  'limits.reads_per_address_per_minute=0',
]
/** Entities of one service. Two watchers observe each of its instances. */
const CROWD = 1_000
const CLIENTS = 8

/** After the crowd, every tenth entity belongs to the team `shop`. */
function* rows(count: number, home: NodeId): Generator<StoreOp> {
  const [wallMs, shop] = [Date.now(), new Developer(1)]
  const operations = [shop.registration(wallMs, { name: 'Shop', handle: 'shop' })]
  yield putEntry(entryDelta(makeDeveloperRecord({ id: shop.id, publicKey: shop.signer.publicKey, operations }).value))
  for (let number = 0; number < count; number++) {
    const place = number < CROWD ? number >> 1 : number
    const record = registered(number, wallMs, {
      entity_url: `http://10.${place >> 16}.${(place >> 8) & 255}.${place & 255}:8000`,
      ...(number < CROWD && { name: 'crowd', observed_by: `watcher-${number % 2}` }),
      ...(number >= CROWD && number % 10 === 0 && shop.proofOf({ signer: entitySigner(number) })),
    })
    yield putEntry(entryDelta(record))
    yield beatRow(record, { number, wallMs, home })
  }
  yield putClock(wallMs)
}

/** Returns the CPU time of the node for one request, in the best of three rounds. */
const cpuOf = async (
  node: BenchNode,
  what: string,
  count: number,
  ask: (number: number) => Promise<unknown>,
): Promise<Figure> => {
  const rounds: number[] = []
  for (let next = 0; rounds.length < 3;) {
    const end = next + count
    await node.look()
    const client = async (): Promise<void> => {
      while (next < end) await ask(next++)
    }
    await Promise.all(Array.from({ length: CLIENTS }, client))
    rounds.push((1_000 * (await node.look()).cpuMs) / count)
  }
  return { what: `${what}: CPU time`, value: Math.min(...rounds), unit: 'µs' }
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const [count, listen] = [quick ? 20_000 : 100_000, `127.0.0.1:${await freePort()}`]
  const all = await BenchNodes.of(1, [...SETTINGS, `dns.listen=${listen}`])
  try {
    const [node] = all.nodes
    say(`signing registrations and heartbeats of ${count} entities`)
    await writeStore(node.dataDir, rows(count, (await loadNodeKey(node.dataDir)).nodeId))
    await node.start({ join: [] })
    const { cpuMs, residentBytes } = await node.look()
    const resolver = new Resolver()
    resolver.setServers([listen])
    const dns = (name: string) => resolver.resolve4(`${name}.rollcall.internal`)
    const consul = async (name: string): Promise<void> => {
      const entries = await (await fetch(`${node.url}/v1/health/service/${name}?passing`)).json()
      if (entries.length === 0) throw new Error(`Consul's API has no instance of ${name}`)
    }
    const agent = (number: number, step = 1): string => `agent-${CROWD + ((number * step) % (count - CROWD))}`
    return [
      { what: 'start with DNS: CPU time', value: cpuMs / 1_000, unit: 's' },
      { what: '… memory', value: residentBytes / 2 ** 20, unit: 'MiB' },
      await cpuOf(node, 'DNS, the same name', 20_000, () => dns(agent(1))),
      await cpuOf(node, 'DNS, another name each time', 5_000, (number) => dns(agent(number))),
      await cpuOf(node, 'DNS, a name of a team', 5_000, (number) => dns(`${agent(number, 10)}.shop`)),
      await cpuOf(node, `DNS, ${CROWD / 2} instances`, 2_000, () => dns('crowd')),
      await cpuOf(node, 'Consul, one instance', 2_000, (number) => consul(agent(number))),
      await cpuOf(node, `Consul, ${CROWD / 2} instances`, 100, () => consul('crowd')),
    ]
  } finally {
    await all.stop()
  }
}

export const dns: Bench = {
  name: 'dns',
  what: "DNS and Consul's API with 100 000 active entities: start, memory and CPU time of a query",
  run,
}
