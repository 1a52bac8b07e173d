/**
 * The same call directly, through other gateways, and through one node and a watcher, of the checkout and of a release. Each caller of
 * rollcall has a token of its own, the service has rules and is under approval, and the node logs each call. The ways take short turns.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { freePort } from '../../e2e/support/free-port.ts'
import { until } from '../../e2e/support/wait.ts'
import { withBothBundles } from '../bundles.ts'
import { cpuMicrosOf, residentBytesOfTree } from '../cpu.ts'
import { runLanes } from '../load/rivals/lane.ts'
import { median } from '../ratios.ts'
import { leanCaller } from './lean-client.ts'
import { startMcpproxy, startThinProxy } from './other-gateways.ts'
import { onStage } from './stage.ts'

const SERVER = fileURLToPath(new URL('tool-server.ts', import.meta.url))
const BARE_PROXY = fileURLToPath(new URL('bare-proxy.mjs', import.meta.url))
const SIZES = [5, 100]
const CALLERS = 16
const TURNS = 3
const TURN_SECONDS = 0.5
/** A tenth of a core, over one look of 50 ms. */
const IDLE_MICROS = 5_000
export const UNLIMITED = [
  'limits.reads_per_address_per_minute=0',
  'relay.caller_calls_per_minute=0',
  'relay.agent_calls_per_minute=0',
]
const ECHO = { name: 'echo', arguments: { text: 'hi' } }
const [DIRECT, BARE, THIN, MCPPROXY] = ['directly', 'two bare proxies', 'the thin proxy', 'mcpproxy-go']
const OTHER_GATEWAYS = { [THIN]: startThinProxy, [MCPPROXY]: startMcpproxy }

export const startToolServer = async ({ program }, size) => {
  const port = await freePort()
  const { pid } = program([SERVER, String(port), String(size)])
  const url = `http://127.0.0.1:${port}/mcp`
  await until(30_000, 'the server', () => fetch(url))
  return { name: `shop-${size}`, url, pid, size }
}

export const callToolAt = (node, service) => ({
  url: `${node}/mcp`,
  params: { name: 'call_tool', arguments: { id: `bench/${service}:echo`, arguments: ECHO.arguments } },
})

export const post = async (url, token, body) => {
  const response = await fetch(url, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body: JSON.stringify(body),
  })
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`)
  return response.json()
}

/** Offers the servers under rules, and returns their watcher. */
export const offer = async ({ urls: [url], operator, env, watch }, servers) => {
  const watcher = watch(
    'shops',
    servers.map(({ name, url }) => ({ name, url })),
  )
  const [team, admin] = [env.ROLLCALL_TOKEN, await operator('token mint --cluster --scope admin -q')]
  for (const { name } of servers) {
    await until(60_000, name, () => post(`${url}/v1/calls`, team, { id: `${name}:echo`, arguments: ECHO.arguments }))
    await post(`${url}/v1/rules`, team, { action: 'allow', target: `bench/${name}`, names: ['bench'] })
    await post(`${url}/v1/rules`, team, { action: 'disable', target: `bench/${name}:drop_*` })
  }
  await operator(`service approval on --token ${admin}`)
  return watcher
}

/** A node and a watcher are two hops, so this is their limit. */
const bareWayTo = async ({ program }, server) => {
  const ports = [await freePort(), await freePort(), new URL(server.url).port].map(String)
  const [first, second] = [0, 1].map((at) => program([BARE_PROXY, ports[at], ports[at + 1]]).pid)
  return { name: BARE, url: `http://127.0.0.1:${ports[0]}/mcp`, params: ECHO, pids: { first, second } }
}

const waysThrough = ({ node, watcher, tokens, suffix }, server) => {
  const common = { pids: { node: node.pid, watcher: watcher.pid, server: server.pid }, tokens, isOurs: suffix === '' }
  return [
    { name: `call_tool${suffix}`, ...callToolAt(node.url, server.name), ...common },
    { name: `own address${suffix}`, url: `${node.url}/mcp/bench/${server.name}`, params: ECHO, ...common },
  ]
}

const otherWaysTo = async ({ desk }, server, say) => {
  const ways = []
  for (const [name, start] of Object.entries(OTHER_GATEWAYS)) {
    const gateway = await start(desk.path(`${name} ${server.name}`), server, ECHO)
    if (gateway === undefined) say(`${name}: skipped, not installed`)
    else ways.push({ name, ...gateway, pids: { gateway: gateway.pid, server: server.pid } })
  }
  return ways
}

/** Work that a gateway has put off, such as its log, must not slow down the next way. */
const untilIdle = async (pids) => {
  const used = () => pids.reduce((sum, pid) => sum + cpuMicrosOf(pid), 0)
  for (let looks = 0, before = 0; looks < 40 && used() - before > IDLE_MICROS; looks++) {
    before = used()
    await pause(50)
  }
}

const takeTurn = async (way, total) => {
  const pids = Object.values(way.pids)
  const before = pids.map(cpuMicrosOf)
  const { answered, seconds } = await runLanes(way.lanes, TURN_SECONDS)
  for (let count = 0; count < 30; count++) total.times.push(1_000 * (await runLanes([way.lanes[0]], 60, 1)).seconds)
  await untilIdle(pids)
  total.micros = pids.map((pid, at) => (total.micros[at] ?? 0) + cpuMicrosOf(pid) - before[at])
  total.answered += answered
  total.seconds += seconds
}

/** Returns the figures of each way, by its name. */
const measureRound = async (ways) => {
  const totals = ways.map(() => ({ answered: 0, seconds: 0, times: [], micros: [] }))
  for (let turn = 0; turn < TURNS; turn++) for (const [at, way] of ways.entries()) await takeTurn(way, totals[at])
  const figuresOf = ({ answered, seconds, times, micros }, { pids }) => ({
    rate: answered / seconds,
    ms: median(times),
    cpuMs: micros.map((sum) => sum / 1_000 / (answered + times.length)),
    mib: Object.values(pids).map((pid) => residentBytesOfTree(pid) / 2 ** 20),
  })
  return Object.fromEntries(ways.map((way, at) => [way.name, figuresOf(totals[at], way)]))
}

const figuresOfWay = ({ name, pids, isOurs }, { size, rounds, version }) => {
  const row = (what, unit, read, goal) => ({
    what,
    unit,
    value: median(rounds.map((all) => read(all[name], all))),
    goal,
  })
  const ratio = (what, other, read, goal) =>
    isOurs && other in rounds[0] && row(`… ${what} ${other}`, '×', (own, all) => read(own) / read(all[other]), goal)
  const [rateOf, timeOf, memoryOf] = [({ rate }) => rate, ({ ms }) => ms, ({ mib: [node, watcher] }) => node + watcher]
  return [
    row(`${size} tools, ${name}: calls`, '/s', rateOf),
    ratio('to', THIN, rateOf, { is: 'at least', value: 0.9 }),
    ratio('to', MCPPROXY, rateOf, { is: 'at least', value: 3 }),
    ratio('to', `${name} of ${version}`, rateOf, { is: 'at least', value: 1 }),
    row('… one call, p50', 'ms', timeOf),
    ratio('to', BARE, timeOf, { is: 'at most', value: 1.6 }),
    ...Object.keys(pids).map((who, at) => row(`… CPU time of the ${who}`, 'ms', ({ cpuMs }) => cpuMs[at])),
    ...Object.keys(pids).map(
      (who, at) => who !== 'server' && row(`… memory of the ${who}`, 'MiB', ({ mib }) => mib[at]),
    ),
    ratio('both, to', `${name} of ${version}`, memoryOf, { is: 'at most', value: 0.75 }),
  ].filter(Boolean)
}

const warmUp = async (way, quick) => {
  way.lanes = []
  for (let at = 0; at < CALLERS; at++)
    way.lanes.push((await until(60_000, way.name, () => leanCaller({ ...way, token: way.tokens?.[at] }))).value)
  // V8 needs some thousand calls to compile the code. Go is compiled already.
  await runLanes(way.lanes, way.name in OTHER_GATEWAYS || quick ? 3 : 20, 5_000)
}

const compare = async ([ours, theirs], { argument: version, quick, say }) => {
  const servers = await Promise.all(SIZES.map((size) => startToolServer(ours, size)))
  const sideOf = async (stage, suffix) => ({
    suffix,
    node: stage.cluster.node(0),
    watcher: await offer(stage, servers),
    tokens: await Promise.all(Array.from({ length: CALLERS }, stage.mint)),
  })
  const [sides, figures] = [[await sideOf(ours, ''), await sideOf(theirs, ` of ${version}`)], []]
  for (const server of servers) {
    const others = await otherWaysTo(ours, server, say)
    try {
      const direct = { name: DIRECT, url: server.url, params: ECHO, pids: { server: server.pid } }
      const ways = [
        direct,
        ...sides.flatMap((side) => waysThrough(side, server)),
        ...others,
        await bareWayTo(ours, server),
      ]
      for (const way of ways) await warmUp(way, quick)
      const rounds = []
      while (rounds.length < (quick ? 1 : 3)) rounds.push(await measureRound(ways))
      figures.push(...ways.flatMap((way) => figuresOfWay(way, { size: server.size, rounds, version })))
    } finally {
      for (const { stop } of others) await stop()
    }
  }
  return figures
}

const SETTINGS = [...UNLIMITED, 'log.calls=true']

export const gateways = (options) =>
  withBothBundles(options.argument, (released, checkout) =>
    onStage(
      1,
      SETTINGS,
      (theirs) => onStage(1, SETTINGS, (ours) => compare([ours, theirs], options), checkout),
      released,
    ),
  )
