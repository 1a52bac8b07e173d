/**
 * The same call directly, through one node and a watcher of the bundle, and through mcpproxy-go. Each caller of rollcall has a token of
 * its own, the service has rules and is under approval, and the node logs each call. The ways take short turns.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { freePort } from '../../e2e/support/free-port.ts'
import { until } from '../../e2e/support/wait.ts'
import { withBundle } from '../bundles.ts'
import { cpuMicrosOf, residentBytesOfTree } from '../cpu.ts'
import { runLanes } from '../load/rivals/lane.ts'
import { median } from '../ratios.ts'
import { leanCaller } from './lean-client.ts'
import { startMcpproxy } from './mcpproxy.ts'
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
const [DIRECT, RIVAL] = ['directly', 'mcpproxy-go']

export const startToolServer = async ({ program }, size) => {
  const port = await freePort()
  const { pid } = program(['--import', 'tsx', SERVER, String(port), String(size)])
  const url = `http://127.0.0.1:${port}/mcp`
  await until(30_000, 'the server', () => fetch(url))
  return { name: `shop-${size}`, url, pid, size }
}

export const callToolAt = (node, service) => ({
  url: `${node}/mcp`,
  params: { name: 'call_tool', arguments: { id: `bench/${service}:echo`, arguments: ECHO.arguments } },
})

const post = async (url, token, body) => {
  const response = await fetch(url, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body: JSON.stringify(body),
  })
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`)
  return response.json()
}

/** Offers the servers under rules, and returns their watcher. */
const offer = async ({ urls: [url], operator, env, watch }, servers) => {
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
  return { name: 'two bare proxies', url: `http://127.0.0.1:${ports[0]}/mcp`, params: ECHO, pids: { first, second } }
}

const waysTo = (server, node, watcher, rival) => {
  const ours = { pids: { node: node.pid, watcher: watcher.pid, server: server.pid }, isOurs: true }
  const upstream = { name: 'call_tool_write', arguments: { name: `${server.name}:echo`, args_json: '{"text":"hi"}' } }
  return [
    { name: DIRECT, url: server.url, params: ECHO, pids: { server: server.pid } },
    { name: 'call_tool', ...callToolAt(node.url, server.name), ...ours },
    { name: 'own address', url: `${node.url}/mcp/bench/${server.name}`, params: ECHO, ...ours },
    ...(rival
      ? [{ name: RIVAL, url: rival.url, params: upstream, pids: { gateway: rival.pid, server: server.pid } }]
      : []),
  ]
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
  const figuresOf = ({ answered, seconds, times, micros }) => ({
    rate: answered / seconds,
    ms: median(times),
    cpuMs: micros.map((sum) => sum / 1_000 / (answered + times.length)),
  })
  return Object.fromEntries(ways.map(({ name }, at) => [name, figuresOf(totals[at])]))
}

const figuresOfWay = ({ name, pids, isOurs }, size, rounds) => {
  const row = (what, unit, read, goal) => ({
    what,
    unit,
    value: median(rounds.map((all) => read(all[name], all))),
    goal,
  })
  const isCompared = isOurs && RIVAL in rounds[0]
  return [
    row(`${size} tools, ${name}: calls`, '/s', ({ rate }) => rate),
    isCompared && row(`… to ${RIVAL}`, '×', ({ rate }, all) => rate / all[RIVAL].rate, { is: 'at least', value: 3 }),
    row('… one call, p50', 'ms', ({ ms }) => ms),
    name !== DIRECT &&
      row('… to a direct one', '×', ({ ms }, all) => ms / all[DIRECT].ms, isOurs && { is: 'at most', value: 3 }),
    ...Object.keys(pids).map((who, at) => row(`… CPU time of the ${who}`, 'ms', ({ cpuMs }) => cpuMs[at])),
  ].filter(Boolean)
}

const compare = async (stage, { quick, say }) => {
  const servers = await Promise.all(SIZES.map((size) => startToolServer(stage, size)))
  const [node, watcher] = [stage.cluster.node(0), await offer(stage, servers)]
  const tokens = await Promise.all(Array.from({ length: CALLERS }, stage.mint))
  const figures = []
  for (const server of servers) {
    const rival = await startMcpproxy(stage.desk.path(server.name), [{ name: server.name, url: server.url }])
    if (rival === undefined) say(`${RIVAL}: skipped, not installed`)
    try {
      const ways = [...waysTo(server, node, watcher, rival), await bareWayTo(stage, server)]
      for (const way of ways) {
        way.lanes = []
        for (const token of tokens)
          way.lanes.push(
            (await until(60_000, way.name, () => leanCaller({ ...way, token: way.isOurs && token }))).value,
          )
        // V8 needs some thousand calls to compile the code. Go is compiled already.
        await runLanes(way.lanes, way.name === RIVAL || quick ? 3 : 20, 5_000)
      }
      const rounds = []
      while (rounds.length < (quick ? 1 : 3)) rounds.push(await measureRound(ways))
      figures.push(...ways.flatMap((way) => figuresOfWay(way, server.size, rounds)))
      for (const [who, one] of Object.entries({ node, watcher, [RIVAL]: rival }))
        if (one) figures.push({ what: `memory: ${who}`, value: residentBytesOfTree(one.pid) / 2 ** 20, unit: 'MiB' })
    } finally {
      await rival?.stop()
    }
  }
  return figures
}

export const gateways = (options) =>
  withBundle('.', (command) =>
    onStage(1, [...UNLIMITED, 'log.calls=true'], (stage) => compare(stage, options), command),
  )
