/** A day in an hour: three private nodes with two watchers, deployments, crashes, alerts, a link, searches, calls, rules and logins. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { accountAt, startGuarded } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { atBuiltDesk, type Desk } from '../../packages/command/cli/test/command.ts'
import { startWebhook } from '../../packages/node/alerts/test/nodes/receivers.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { metricsOf } from '../e2e/support/metrics.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure, Goal } from './bench.ts'
import { Shop } from './day/shop.ts'
import { KINDS, RULED, Users } from './day/users.ts'

const COLLECTOR = new URL('load/collect-garbage.mjs', import.meta.url)
const [SERVICES, LINKED_SERVICES] = [1_000, 100]
const EVERY_MS = { call: 200, visit: 2_000, login: 1_000, rule: 10_000, read: 200, deployment: 7_500, crash: 60_000 }
const PEOPLE = 5
/** Long enough for an alert. */
const CRASH_MS = 60_000
const NONE: Goal = { is: 'at most', value: 0 }

/** Returns the least of three readings, and the compiled code in it, in MiB. Requests that run during a collection stay in the heap. */
const heapOf = async (pid: number, folder: string) => {
  const [file, readings] = [join(folder, String(pid)), []]
  while (readings.length < 3) {
    rmSync(file, { force: true })
    process.kill(pid, 'SIGUSR2')
    const { value } = await until(
      30_000,
      'the heap',
      async () => existsSync(file) && (readFileSync(file, 'utf8') || false),
    )
    const [all, code] = value.split(' ').map((bytes) => Number(bytes) / 2 ** 20)
    readings.push({ all, code })
    await pause(1_000)
  }
  return readings.sort((one, other) => one.all - other.all)[0]
}

const healthyAt = async (url: string, token: string): Promise<number> => {
  const response = await fetch(`${url}/v1/services?limit=1&implied=true`, {
    headers: { authorization: `Bearer ${token}` },
  })
  return (await response.json()).states.healthy
}

const teamTokensAt = async (desk: Desk, { nodes, keyFile }: Cluster, count: number): Promise<string[]> => {
  const environment = { ROLLCALL_REGISTRY_URL: nodes[0].url, ROLLCALL_MESH_CLUSTER_KEY_FILE: keyFile }
  const operator = async (line: string) => (await desk.call(line.split(' '), environment)).stdout.trim()
  await until(30_000, 'the team', () => operator('team create shop'))
  return Promise.all(Array.from({ length: count }, () => operator('team token shop -q')))
}

const live = async (
  desk: Desk,
  { cluster, linked, servers, boards, hook, collected },
  { quick, say }: BenchOptions,
) => {
  const urls = cluster.nodes.map(({ url }) => url)
  const [token, ...people] = await teamTokensAt(desk, cluster, 1 + PEOPLE)
  const shop = new Shop(desk.path('shop.json'), servers[0], SERVICES, [
    { name: 'boards', url: boards.url, callable: true, login: 'each' },
  ])
  const partner = new Shop(desk.path('partner.json'), servers[1], LINKED_SERVICES)
  const watch = (file: string, name: string, environment: Record<string, string>) =>
    desk.start(['run', '--file', desk.path(file), '--watcher', name, '--key', desk.path(`${name}.key`)], environment)
  watch('partner.json', 'partner', {
    ROLLCALL_REGISTRY_URL: linked.node(0).url,
    ROLLCALL_TOKEN: (await teamTokensAt(desk, linked, 1))[0],
  })
  const pids = new Map<string, number>(cluster.nodes.map(({ name, pid }) => [name, pid]))
  for (const name of ['watcher-0', 'watcher-1']) {
    const environment = { ...collected, ROLLCALL_REGISTRY_URL: urls.join(), ROLLCALL_TOKEN: token }
    pids.set(name, watch('shop.json', name, environment).child.pid)
  }
  for (const url of urls)
    await until(300_000, 'all services', async () => (await healthyAt(url, token)) >= SERVICES || pause(1_000, false))

  const callable = shop.namesOf('mcp').map((name) => `shop/${name}`)
  const users = new Users(urls, token, callable)
  for (const [at, person] of people.entries())
    await until(
      60_000,
      'a login',
      async () => !(await accountAt(urls[0], person).logIn('boards', boards, `user-${at}`)).error,
    )
  for (let count = 0; count < RULED; count++) await users.changeRule()
  const timers = [
    setInterval(() => users.visit(), EVERY_MS.visit),
    setInterval(() => users.callWithLogin(people), EVERY_MS.login),
    setInterval(() => users.changeRule(), EVERY_MS.rule),
    setInterval(() => users.call(), EVERY_MS.call),
    setInterval(() => users.read(), EVERY_MS.read),
    setInterval(() => [shop, partner].map((one) => one.deploy()), EVERY_MS.deployment),
    setInterval(() => shop.crash(CRASH_MS), EVERY_MS.crash),
  ]
  const heaps = []
  try {
    const [startMs, stepMs] = [performance.now(), quick ? 60_000 : 600_000]
    while (heaps.length < 6) {
      await pause(startMs + (heaps.length + 1) * stepMs - performance.now())
      const now = []
      for (const pid of pids.values()) now.push(await heapOf(pid, collected.HEAP_FOLDER))
      heaps.push(now)
      const sizes = now.map(({ all, code }) => `${all.toFixed(1)} (${code.toFixed(1)})`).join(', ')
      const failed = Object.values(users.failures).flat()
      say(
        `${(heaps.length * stepMs) / 60_000} min: heaps (and their code) of ${sizes} MiB; ${failed.length} failures ${failed[0] ?? ''}`,
      )
    }
  } finally {
    for (const timer of timers) clearInterval(timer)
  }
  // The last crash still has to be reported.
  await pause(2 * CRASH_MS)
  await users.stop()

  const isOfCrash = ({ name }): boolean => shop.crashed.has(name.split('/').at(-1))
  const wrong = hook.seen.events.filter((event) => !isOfCrash(event)).map(({ text }) => text)
  const reported = new Set(hook.seen.events.filter(isOfCrash).map(({ name }) => name.split('/').at(-1)))
  const faults = cluster.nodes.flatMap(({ faults }) => faults)
  const samples = (await Promise.all(urls.map(metricsOf))).flatMap((metrics) => [...metrics])
  const lost = samples.filter(([name]) => /^rollcall_transitions_total.*reason="(?:silence|lease_ended)"/.test(name))
  for (const line of [wrong, ...Object.values(users.failures), faults].flatMap((all) => all.slice(0, 10))) say(line)
  return [
    ...[...pids.keys()].flatMap((name, at): Figure[] => {
      const [early, late] = [heaps[1][at], heaps[5][at]]
      return [
        { what: `${name}: heap after a third of the time`, value: early.all, unit: 'MiB' },
        {
          what: '… growth until the end',
          value: 100 * (late.all / early.all - 1),
          unit: '%',
          goal: { is: 'at most', value: 5 },
        },
        { what: '… of that, compiled code', value: (100 * (late.code - early.code)) / early.all, unit: '%' },
      ]
    }),
    { what: `deployments among ${shop.instances} instances`, value: shop.deployments, unit: '' },
    { what: 'crashes', value: shop.crashed.size, unit: '' },
    { what: '… not reported', value: shop.crashed.size - reported.size, unit: '', goal: NONE },
    { what: 'alerts about anything else', value: wrong.length, unit: '', goal: NONE },
    { what: 'entities that fell silent', value: lost.reduce((sum, [, count]) => sum + count, 0), unit: '', goal: NONE },
    ...KINDS.flatMap((what): Figure[] => [
      { what, value: users.counts[what], unit: '' },
      { what: '… failed', value: users.failures[what].length, unit: '', goal: NONE },
    ]),
    { what: 'renewals of logins', value: boards.refreshes, unit: '' },
    { what: 'errors in the logs of the nodes', value: faults.length, unit: '', goal: NONE },
  ]
}

const run = async (options: BenchOptions): Promise<readonly Figure[]> => {
  const collected = {
    NODE_OPTIONS: `--import=${COLLECTOR.href}`,
    HEAP_FOLDER: mkdtempSync(join(tmpdir(), 'rollcall-heaps-')),
  }
  const servers = [await new ManyServers().start(), await new ManyServers().start()]
  const hook = await startWebhook()
  const boards = await startGuarded({ tokenSeconds: 60 })
  let linked: Cluster | undefined
  let cluster: Cluster | undefined
  const figures: Figure[] = []
  try {
    linked = await Cluster.start(1, [])
    cluster = await Cluster.start(3, ['access.read=token'], {
      ...collected,
      ROLLCALL_ALERTS_WEBHOOK_URL: `${hook.url}/hook`,
      ROLLCALL_ALERTS_WEBHOOK_SECRET: hook.secret,
      ROLLCALL_LINKS_REGISTRIES: JSON.stringify([{ name: 'partner', url: linked.node(0).url }]),
    })
    await atBuiltDesk(async (desk) => {
      figures.push(...(await live(desk, { cluster, linked, servers, boards, hook, collected }, options)))
    })
    return figures
  } finally {
    for (const server of [...servers, hook]) server.stop()
    boards.close()
    await Promise.all([linked?.stop(), cluster?.stop()])
    rmSync(collected.HEAP_FOLDER, { recursive: true })
  }
}

export const day: Bench = {
  name: 'day',
  what: 'an hour with everything on: growth of the heaps, wrong alerts and failed calls',
  run,
}
