/** Injects the faults of a plan. Each kind of fault has a separate random stream. */
import type { MemoryDisk, SeededRandom } from '@rollcall/testkit'
import { ByzantinePeer } from './byzantine-peer.ts'
import { EPISODES, type Episode, type EpisodeKind } from './faults.ts'
import { between, pick, shuffled, waitMs } from './random.ts'
import type { SimNode } from './world/sim-node.ts'
import type { World } from './world/world.ts'

/** Ends an episode. */
type End = () => void

const HOUR = 3_600_000
const BACKUPS_MAX = 4
const STUTTER_MS = 600

export class FaultInjector {
  readonly #world: World
  readonly #ends = new Set<End>()
  readonly #backups = new Map<SimNode, MemoryDisk[]>()
  readonly #attackers: readonly ByzantinePeer[]
  #isOver = false

  constructor(world: World) {
    this.#world = world
    const { byzantinePeers, outsiders, attacks } = world.plan.faults
    const members = Array.from({ length: byzantinePeers }, (_, i) => new ByzantinePeer(world, `x${i + 1}`, attacks))
    const others = Array.from(
      { length: outsiders },
      (_, i) => new ByzantinePeer(world, `s${i + 1}`, attacks, 'another'),
    )
    world.outsiders.push(...others)
    this.#attackers = [...members, ...others]
  }

  begin(): void {
    const { faults } = this.#world.plan
    this.#world.network.linkFaults = faults
    this.#spreadClocks()
    for (const attacker of this.#attackers) attacker.begin()
    for (const kind of EPISODES) {
      const episode = faults[kind]
      if (episode.everyMs > 0) this.#next(kind, episode, this.#world.random.split(`storm ${kind}`))
    }
    if (faults.restore.everyMs > 0) this.#backUp(this.#world.random.split('backups'))
  }

  /** Ends all faults: restores links, starts nodes, corrects clocks. */
  end(): void {
    const world = this.#world
    this.#isOver = true
    world.network.linkFaults = undefined
    for (const end of [...this.#ends]) end()
    for (const attacker of this.#attackers) attacker.end()
    world.network.blockTopics(false)
    world.paths.heal()
    for (const node of world.nodes) if (node.isDown) node.start()
  }

  #next(kind: EpisodeKind, episode: Episode, random: SeededRandom): void {
    this.#world.after(waitMs(random, episode.everyMs), () => {
      if (this.#isOver) return
      this.#begin(kind, episode, random)
      this.#next(kind, episode, random)
    })
  }

  #begin(kind: EpisodeKind, episode: Episode, random: SeededRandom): void {
    const lastsMs = waitMs(random, episode.lastsMs)
    const active = EPISODE_STARTERS[kind]({ world: this.#world, random, lastsMs, backups: this.#backups })
    if (active === undefined) return
    this.#world.tally.fault(kind)
    this.#world.trace.line('fault', '', `+ ${kind} ${active.what} for ${Math.round(active.lastsMs ?? lastsMs)} ms`)
    const end = (): void => {
      if (!this.#ends.delete(end)) return
      this.#world.trace.line('fault', '', `- ${kind} ${active.what}`)
      active.end()
    }
    this.#ends.add(end)
    this.#world.after(active.lastsMs ?? lastsMs, end)
  }

  #spreadClocks(): void {
    const random = this.#world.random.split('clocks')
    const { nodeSkewMs } = this.#world.plan.faults
    for (const node of this.#world.nodes) node.machine.stepWall(between(random, -nodeSkewMs, nodeSkewMs))
  }

  #backUp(random: SeededRandom): void {
    const node = pick(random, this.#world.nodes)
    const copies = this.#backups.get(node) ?? []
    this.#backups.set(node, [...copies, node.backup()].slice(-BACKUPS_MAX))
    const meanMs = this.#world.plan.faults.restore.everyMs / 4
    this.#world.after(waitMs(random, meanMs), () => {
      if (!this.#isOver) this.#backUp(random)
    })
  }
}

interface EpisodeContext {
  readonly world: World
  readonly random: SeededRandom
  readonly lastsMs: number
  readonly backups: ReadonlyMap<SimNode, readonly MemoryDisk[]>
}

/** Running episode. `lastsMs` overrides the drawn duration. */
interface ActiveEpisode {
  readonly what: string
  readonly lastsMs?: number
  readonly end: End
}

const upNodes = (world: World): SimNode[] => world.nodes.filter((node) => node.isUp)

/** Cuts links until the end of the episode. */
const cutLinks = (world: World, pairs: readonly (readonly [SimNode, SimNode])[], what: string): ActiveEpisode => {
  for (const [a, b] of pairs) world.paths.cut(a, b)
  return {
    what,
    end: () => {
      for (const [a, b] of pairs) world.paths.reconnect(a, b)
    },
  }
}

const pairsBetween = (some: readonly SimNode[], others: readonly SimNode[]): (readonly [SimNode, SimNode])[] =>
  some.flatMap((a) => others.map((b) => [a, b] as const))

const names = (nodes: readonly SimNode[]): string => nodes.map((node) => node.name).join('+')

/** Kills a process, runs `meanwhile`, and restarts the process at the end of the episode. */
const killNode = (
  { random }: EpisodeContext,
  node: SimNode,
  meanwhile: () => void = () => undefined,
): ActiveEpisode => {
  const lost = Math.floor((node.disk.unsyncedBatches + 1) * random.next())
  node.crash(lost)
  meanwhile()
  return {
    what: `${node.name} (lost ${lost})`,
    end: () => {
      if (node.isDown) node.start()
    },
  }
}

/** Suspends a process, or delays its event loop by up to `lagMs`, until the end of the episode. */
const stall = (node: SimNode, lagMs?: number): ActiveEpisode => {
  const { run } = node
  if (lagMs === undefined) node.pause()
  else node.slow(lagMs)
  node.markImpaired('stall')
  return {
    what: node.name,
    end: () => {
      node.clearImpairment('stall')
      if (node.run !== run) return
      if (lagMs === undefined) node.resume()
      else node.slow(0)
    },
  }
}

/** Starts an episode of each kind. Returns undefined if it is not possible at present. */
const EPISODE_STARTERS: Record<EpisodeKind, (context: EpisodeContext) => ActiveEpisode | undefined> = {
  halves: ({ world, random }) => {
    const order = shuffled(random, world.nodes)
    const size = 1 + Math.floor(random.next() * (order.length - 1))
    const [some, others] = [order.slice(0, size), order.slice(size)]
    return cutLinks(world, pairsBetween(some, others), `${names(some)} | ${names(others)}`)
  },
  isolate: ({ world, random }) => {
    const node = pick(random, world.nodes)
    const others = world.nodes.filter((other) => other !== node)
    return cutLinks(world, pairsBetween([node], others), node.name)
  },
  bridge: ({ world, random }) => {
    const [a, b] = shuffled(random, world.nodes)
    return a === undefined || b === undefined ? undefined : cutLinks(world, [[a, b]], `${a.name} / ${b.name}`)
  },
  oneWay: ({ world, random }) => {
    const [from, to] = shuffled(random, world.nodes)
    if (from === undefined || to === undefined) return undefined
    world.paths.block(from, to)
    return { what: `${from.name} > ${to.name}`, end: () => world.paths.unblock(from, to) }
  },
  swizzle: ({ world, random, lastsMs }) => {
    const nodes = shuffled(random, world.nodes).slice(1)
    const ends: End[] = []
    let isOver = false
    const cutOff = (node: SimNode): void => {
      const others = world.nodes.filter((other) => other !== node)
      if (!isOver) ends.push(cutLinks(world, pairsBetween([node], others), node.name).end)
    }
    const reconnectOne = (): void => ends.splice(random.below(Math.max(1, ends.length)), 1)[0]?.()
    for (const [i, node] of nodes.entries()) {
      const stepMs = (lastsMs * i) / (2 * nodes.length)
      world.after(stepMs, () => cutOff(node))
      world.after(lastsMs / 2 + stepMs, reconnectOne)
    }
    return {
      what: names(nodes),
      end: () => {
        isOver = true
        for (const end of ends.splice(0)) end()
      },
    }
  },
  gossipBlocked: ({ world }) => {
    if (world.network.isGossipBlocked) return undefined
    world.network.blockTopics(true)
    return { what: 'everywhere', end: () => world.network.blockTopics(false) }
  },
  crash: (context) => {
    const [node] = shuffled(context.random, upNodes(context.world))
    return node === undefined ? undefined : killNode(context, node)
  },
  stop: ({ world, random }) => {
    const [node] = shuffled(random, upNodes(world))
    if (node === undefined) return undefined
    void node.stop()
    return { what: node.name, end: () => startSoon(world, node) }
  },
  massRestart: ({ world, random, lastsMs }) => {
    const nodes = shuffled(random, upNodes(world))
    for (const node of nodes) node.crash(Math.floor((node.disk.unsyncedBatches + 1) * random.next()))
    const restart = (): void => {
      for (const node of nodes) if (node.isDown) node.start()
    }
    // Some nodes crash again during the restart.
    world.after(lastsMs / 2, restart)
    return { what: names(nodes), end: restart }
  },
  pause: ({ world, random }) => {
    const [node] = shuffled(random, upNodes(world))
    return node === undefined ? undefined : stall(node)
  },
  stutter: ({ world, random }) => {
    const [node] = shuffled(random, upNodes(world))
    if (node === undefined) return undefined
    let paused: ActiveEpisode | undefined
    let cancel: End
    const toggle = (): void => {
      paused?.end()
      paused = paused === undefined ? stall(node) : undefined
      cancel = world.after(paused === undefined ? waitMs(random, 3 * STUTTER_MS) : STUTTER_MS, toggle)
    }
    toggle()
    return {
      what: node.name,
      end: () => {
        cancel()
        paused?.end()
      },
    }
  },
  slow: ({ world, random }) => {
    const [node] = shuffled(random, upNodes(world))
    return node === undefined ? undefined : stall(node, world.plan.faults.slowLagMs)
  },
  massWipe: ({ world, random }) => {
    const [kept, ...others] = shuffled(random, upNodes(world))
    if (kept === undefined || others.length === 0) return undefined
    const { end } = stall(kept, random.next() < 0.5 ? undefined : world.plan.faults.slowLagMs)
    for (const node of others) {
      node.crash()
      node.wipe()
      node.start()
    }
    return { what: `${names(others)} beside ${kept.name}`, end }
  },
  wipe: (context) => {
    const [node] = shuffled(context.random, upNodes(context.world))
    return node === undefined ? undefined : killNode(context, node, () => node.wipe())
  },
  restore: (context) => {
    const [node] = shuffled(context.random, upNodes(context.world))
    const copies = node === undefined ? [] : (context.backups.get(node) ?? [])
    if (node === undefined || copies.length === 0) return undefined
    return killNode(context, node, () => node.restore(pick(context.random, copies)))
  },
  diskFailsWrites: ({ world, random }) => {
    const [node] = shuffled(random, upNodes(world))
    if (node === undefined) return undefined
    const { disk } = node
    disk.failsWrites = true
    node.markImpaired('disk')
    return {
      what: node.name,
      end: () => {
        disk.failsWrites = false
        // The node retries failed writes once per second.
        world.after(2_000, () => node.clearImpairment('disk'))
      },
    }
  },
  diskSlow: ({ world, random }) => {
    const node = pick(random, world.nodes)
    node.diskDelayMaxMs = world.plan.faults.diskDelayMs
    return {
      what: node.name,
      end: () => {
        node.diskDelayMaxMs = 0
      },
    }
  },
  away: (context) => {
    const [node] = shuffled(context.random, upNodes(context.world))
    if (node === undefined) return undefined
    const { retentionMs, forgetMs } = context.world.settings
    const longMs = context.random.next() < 0.5 ? 1.5 * retentionMs : forgetMs
    return { ...killNode(context, node), lastsMs: longMs * between(context.random, 1.05, 1.3) }
  },
  clockJump: ({ world, random }) => {
    const node = pick(random, world.nodes)
    const ms = drawJumpMs(world, random)
    node.jumpClock(ms)
    return { what: `${node.name} by ${Math.round(ms)} ms`, end: () => node.correctClock() }
  },
  wrongStart: (context) => {
    const { world, random } = context
    const [node] = shuffled(random, upNodes(world))
    // Only one node at a time: two nodes with wrong clocks prevent each other from accepting the corrected time.
    if (node === undefined || world.nodes.some((other) => other.startsWithWrongClock)) return undefined
    const ms = drawJumpMs(world, random)
    node.crash()
    node.jumpClock(ms)
    node.startsWithWrongClock = true
    node.start()
    return {
      what: `${node.name} by ${Math.round(ms)} ms`,
      end: () => {
        node.startsWithWrongClock = false
        node.correctClock()
      },
    }
  },
}

const drawJumpMs = (world: World, random: SeededRandom): number =>
  (random.next() < 0.5 ? -1 : 1) * between(random, world.settings.skewMs, HOUR)

/** Starts a node as soon as its clean shutdown has finished. */
const startSoon = (world: World, node: SimNode): void => {
  if (node.isDown) node.start()
  else world.after(1_000, () => startSoon(world, node))
}
