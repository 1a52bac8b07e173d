/** Measures the time until an entity activated on one node is found on all others, compared with plain gossip messages. */
import { setTimeout as pause } from 'node:timers/promises'
import { freePort } from '../e2e/support/free-port.ts'
import { agentsNamed, registerAll, signRegistrations } from '../e2e/support/many-agents.ts'
import { NativeSession } from '../e2e/support/native-agent.ts'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes, untilEqual } from './bench-node.ts'
import type { GossipCommand } from './load/bare-gossip.ts'
import { CommandProcess } from './load/command-process.ts'
import { quantiles } from './load/other-process.ts'

const SIZES = [3, 5]
/** Time between two changes: longer than the batch window in the first half, so that none waits for it, then as long. */
const CALM_MS = 150
const EVERY_MS = 50
/** Approximate size of one activation on the wire. */
const MESSAGE_BYTES = 900
const WINDOW_MS = 50
const SETTINGS = ['limits.registrations_per_address_per_minute=0', `gossip.batch_window_ms=${WINDOW_MS}`]

interface Delays {
  readonly ms: readonly number[]
  /** Ratio of received to expected events. */
  readonly share: number
}

const delaysOf = (
  sentMs: ReadonlyMap<string, number>,
  received: readonly Readonly<Record<string, number>>[],
): Delays => {
  const ms = [...sentMs].flatMap(([name, startMs]) =>
    received.flatMap((times) => (times[name] === undefined ? [] : [times[name] - startMs])),
  )
  return { ms, share: ms.length / (sentMs.size * received.length) }
}

const measureNodes = async (
  size: number,
  count: number,
): Promise<{ readonly calm: Delays; readonly dense: Delays }> => {
  const all = await BenchNodes.of(size, SETTINGS)
  try {
    const [first, ...others] = all.nodes
    if (first === undefined) throw new Error('no nodes')
    for (const node of all.nodes) await node.start({ join: node === first ? [] : [first.mesh] })
    await until(60_000, 'a full mesh', async () =>
      (await links(all.nodes)).every((connected) => connected === size - 1),
    )
    const rejected = await registerAll(first.url, signRegistrations('propagation', count))
    if (rejected.length > 0) throw new Error(`not registered: ${JSON.stringify(rejected[0])}`)
    await untilEqual(all.nodes, 60_000)
    await Promise.all(all.nodes.map((node) => node.noteActivations()))
    const agents = agentsNamed('propagation', count)
    const session = await NativeSession.open(first.url, agents)
    for (const [number, agent] of agents.entries()) {
      session.socket.send(session.frame(agent))
      await pause(number < count / 2 ? CALM_MS : EVERY_MS)
    }
    await pause(2_000)
    const accepted = Object.entries(await first.activations()).sort(([, a], [, b]) => a - b)
    await session.socket.close()
    const found = await Promise.all(others.map((node) => node.activations()))
    return {
      calm: delaysOf(new Map(accepted.slice(0, count / 2)), found),
      dense: delaysOf(new Map(accepted.slice(count / 2)), found),
    }
  } finally {
    await all.stop()
  }
}

const links = (nodes: readonly BenchNode[]): Promise<number[]> =>
  Promise.all(nodes.map(async (node) => (await node.state()).connected))

const measureGossip = async (size: number, count: number): Promise<Delays> => {
  const program = new URL('./load/bare-gossip.ts', import.meta.url)
  const all = Array.from({ length: size }, () => new CommandProcess<GossipCommand>(program))
  try {
    const [first, ...others] = all
    if (first === undefined) throw new Error('no processes')
    const ports = await Promise.all(all.map(() => freePort()))
    const meshes = ports.map((port) => `/ip4/127.0.0.1/tcp/${port}/ws`)
    await Promise.all(
      all.map((one, at) =>
        one.do({ type: 'start', listen: meshes[at] ?? '', join: meshes.filter((_, other) => other !== at) }),
      ),
    )
    await until(60_000, 'a full mesh', async () => {
      const states = await Promise.all(all.map((one) => one.do<{ readonly connected: number }>({ type: 'state' })))
      return states.every(({ connected }) => connected === size - 1)
    })
    // Gossipsub needs some heartbeats of one second to build its mesh.
    await pause(4_000)
    const sent = new Map<string, number>()
    for (let number = 0; number < count; number++) {
      const { publishedMs } = await first.do<{ readonly publishedMs: number }>({
        type: 'publish',
        number,
        bytes: MESSAGE_BYTES,
      })
      sent.set(String(number), publishedMs)
      await pause(EVERY_MS)
    }
    await pause(2_000)
    const received = await Promise.all(
      others.map(async (one) => (await one.do<{ readonly atMs: Record<string, number> }>({ type: 'received' })).atMs),
    )
    return delaysOf(sent, received)
  } finally {
    await Promise.all(all.map((one) => one.end()))
  }
}

const figuresOf = (size: number, { calm, dense }: Awaited<ReturnType<typeof measureNodes>>, bare: Delays): Figure[] => {
  const [calm50 = 0] = quantiles(calm.ms, [0.5])
  const [p50 = 0, p99 = 0] = quantiles(dense.ms, [0.5, 0.99])
  const [bare50 = 0, bare99 = 0] = quantiles(bare.ms, [0.5, 0.99])
  return [
    {
      what: `${size} nodes: single changes found after, p50`,
      value: calm50,
      unit: 'ms',
      goal: { is: 'at most', value: 15 },
    },
    { what: `${size} nodes: found after, p50`, value: p50, unit: 'ms' },
    { what: `${size} nodes: found after, p99`, value: p99, unit: 'ms', goal: { is: 'at most', value: 250 } },
    { what: `${size} processes with messages alone, p50`, value: bare50, unit: 'ms' },
    { what: `${size} processes with messages alone, p99`, value: bare99, unit: 'ms' },
    {
      what: `${size} nodes: found, of all`,
      value: 50 * (calm.share + dense.share),
      unit: '%',
      goal: { is: 'at least', value: 100 },
    },
    { what: `${size} processes: received, of all`, value: 100 * bare.share, unit: '%' },
  ]
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const count = quick ? 40 : 200
  const figures: Figure[] = []
  for (const size of SIZES) {
    say(`${count} activations, one every ${CALM_MS} ms, then every ${EVERY_MS} ms, on ${size} nodes`)
    const nodes = await measureNodes(size, count)
    say(`${count} gossip messages between ${size} processes`)
    figures.push(...figuresOf(size, nodes, await measureGossip(size, count)))
  }
  return figures
}

export const propagation: Bench = {
  name: 'propagation',
  what: 'time from activation on one node to search results on others, compared with plain gossipsub',
  run,
}
