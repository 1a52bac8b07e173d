/**
 * Measures how soon a dead instance leaves routing, and whether deployments and restarts of nodes cost requests. Nodes,
 * instances and proxies are real processes. A frozen instance stands for one whose packets are dropped: its connections
 * stay open, and nothing answers on them.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { Fleet, type Instance } from './failover-fleet.ts'
import { type Consul, Frontend, startConsul } from './failover-proxies.ts'

const INSTANCES = 5
const REQUESTS_PER_SECOND = 200
/** Time in which every proxy has polled again. */
const SETTLE_MS = 3_000
const NONE = { is: 'at most', value: 0 } as const

interface Stage {
  readonly fleet: Fleet
  readonly proxies: readonly Frontend[]
  readonly consul: Consul | undefined
  readonly secret: string
  /** Running instances of the service, the oldest first. */
  readonly instances: Instance[]
  /** Addresses that must get no request. */
  readonly outsiders: readonly string[]
}

/** Resolves with the time at which all functions have returned `expected`. */
const whenAll = async (checks: readonly (() => Promise<boolean>)[], expected: boolean): Promise<number> => {
  const waits = checks.map(async (check) => {
    await until(60_000, `an answer that is ${expected}`, async () => {
      // With the pause of `until`, each view is read ten times a second.
      await pause(75)
      return (await check()) === expected
    })
  })
  await Promise.all(waits)
  return performance.now()
}

const addInstance = async ({ fleet, secret, instances, consul }: Stage): Promise<void> => {
  const instance = await fleet.run({ secret })
  await consul?.register(instance.host, fleet.port)
  await whenAll(fleet.views(instance.host).DNS ?? [], true)
  instances.push(instance)
}

const oldest = ({ instances }: Stage): Instance => {
  const instance = instances.shift()
  if (instance === undefined) throw new Error('no instance is left')
  return instance
}

/** Returns the seconds until each view and proxy has dropped an instance. */
const loseOne = async (stage: Stage, signal: 'SIGKILL' | 'SIGSTOP'): Promise<ReadonlyMap<string, number>> => {
  const { fleet, proxies, consul } = stage
  const victim = oldest(stage)
  const rival = consul && { 'a real Consul with a check every 10 s': [() => consul.isPassing(victim.host)] }
  const views = Object.entries({ ...fleet.views(victim.host), ...rival })
  await whenAll(
    views.flatMap(([, checks]) => checks),
    true,
  )
  const loads = proxies.map((proxy) => [proxy.name, proxy.load(50)] as const)
  const startMs = performance.now()
  fleet.signal(victim, signal)
  const ends = await Promise.all(
    views.map(async ([name, checks]) => [`out of ${name}`, await whenAll(checks, false)] as const),
  )
  await pause(SETTLE_MS)
  const lasts = loads.map(async ([name, stop]) => {
    const failed = (await stop()).filter(({ host }) => host === undefined)
    return [`last failed request through ${name}`, failed.at(-1)?.sentMs ?? startMs] as const
  })
  const times = [...ends, ...(await Promise.all(lasts))]
  fleet.signal(victim, 'SIGKILL')
  await addInstance(stage)
  await pause(SETTLE_MS)
  return new Map(times.map(([what, ms]) => [what, (ms - startMs) / 1_000]))
}

const losses = async (stage: Stage, signal: 'SIGKILL' | 'SIGSTOP', rounds: number): Promise<readonly Figure[]> => {
  const worst = new Map<string, number>()
  for (let round = 0; round < rounds; round++)
    for (const [what, seconds] of await loseOne(stage, signal)) worst.set(what, Math.max(seconds, worst.get(what) ?? 0))
  const [title, goal] = signal === 'SIGKILL' ? ['kill -9', 4] : ['frozen', 20]
  return [...worst].map(([what, value]) => ({
    what: `${title}, worst of ${rounds}: ${what}`,
    value,
    unit: 's',
    ...(/^out of (?!a real)/.test(what) ? { goal: { is: 'at most', value: goal } } : {}),
  }))
}

const deploy = async (stage: Stage): Promise<void> => {
  for (let replaced = 0; replaced < INSTANCES; replaced++) {
    await addInstance(stage)
    const { wrapper, ended } = oldest(stage)
    wrapper.kill('SIGTERM')
    await ended
  }
}

const restartNodes = async ({ fleet: { cluster } }: Stage): Promise<void> => {
  for (const node of cluster.nodes) {
    await node.kill('SIGTERM')
    await (await node.start()).ready()
    await cluster.connected()
  }
}

const underLoad = async (title: string, stage: Stage, work: () => Promise<unknown>): Promise<readonly Figure[]> => {
  const { fleet, proxies, outsiders } = stage
  const before = fleet.suspicions
  const loads = proxies.map((proxy) => [proxy.name, proxy.load(REQUESTS_PER_SECOND)] as const)
  const startMs = performance.now()
  await work()
  await pause(SETTLE_MS)
  const seconds = Math.round((performance.now() - startMs) / 1_000)
  const results = await Promise.all(loads.map(async ([name, stop]) => [name, await stop()] as const))
  const strays = results.flatMap(([, outcomes]) => outcomes.filter(({ host = '' }) => outsiders.includes(host)))
  return [
    ...results.map(([name, outcomes]) => ({
      what: `${title}: failed through ${name}, of ${outcomes.length} in ${seconds} s`,
      value: outcomes.filter(({ host }) => host === undefined).length,
      unit: 'requests',
      goal: NONE,
    })),
    {
      what: `${title}: answered by a stranger, another team or a rotated secret`,
      value: strays.length,
      unit: 'requests',
      goal: NONE,
    },
    { what: `${title}: suspected on any node`, value: fleet.suspicions - before, unit: 'instances', goal: NONE },
  ]
}

/** Creates the service and rotates its secret. Starts those that would like to get its requests. */
const prepare = async (fleet: Fleet): Promise<Pick<Stage, 'secret' | 'outsiders'>> => {
  const outsiders: Instance[] = []
  for (const team of ['shop', 'other']) {
    const secret = await fleet.command(team, 'service create checkout')
    await fleet.command(team, `developer register --name ${team} --handle ${team}`)
    outsiders.push(await fleet.run({ secret }))
  }
  for (const name of ['checkout', 'checkout.shop']) outsiders.push(await fleet.run({ name }))
  const secret = await fleet.command('shop', 'service rotate checkout --overlap 0')
  return { secret, outsiders: outsiders.map(({ host }) => host) }
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-failover-'))
  const fleet = await Fleet.start(folder)
  const parts: ({ stop(): unknown } | undefined)[] = [fleet]
  try {
    const consul = await startConsul(folder)
    parts.push(consul)
    if (consul === undefined) say('Consul is not installed')
    const proxies = await Frontend.all(fleet, folder, say)
    parts.push(...proxies)
    const stage: Stage = { fleet, proxies, consul, instances: [], ...(await prepare(fleet)) }
    await Promise.all(Array.from({ length: INSTANCES }, () => addInstance(stage)))
    await whenAll(
      proxies.map((proxy) => async () => (await proxy.request()).host !== undefined),
      true,
    )
    const steps: Readonly<Record<string, (title: string) => Promise<readonly Figure[]>>> = {
      'kill -9': () => losses(stage, 'SIGKILL', quick ? 1 : 3),
      frozen: () => losses(stage, 'SIGSTOP', quick ? 1 : 2),
      deployment: (title) => underLoad(title, stage, () => deploy(stage)),
      'deployment while nodes restart': (title) =>
        underLoad(title, stage, () => Promise.all([deploy(stage), restartNodes(stage)])),
    }
    const figures: Figure[] = []
    for (const [title, step] of Object.entries(steps)) {
      say(title)
      figures.push(...(await step(title)))
    }
    return figures
  } finally {
    for (const part of parts) await part?.stop()
    await rm(folder, { recursive: true, force: true })
  }
}

export const failover: Bench = {
  name: 'failover',
  what: 'time until a dead instance leaves routing, and failed requests of rolling deployments behind real proxies',
  run,
}
