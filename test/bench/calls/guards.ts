/** What access costs a call. A release and the checkout take turns at the same server, and then a guarded service and a free one do. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { loadConfig } from '@rollcall/node'
import { base64 } from '@rollcall/protocol'
import { RELAY } from '../../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { httpByHand } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { decide } from '../../access/sign-decision.ts'
import { until } from '../../e2e/support/wait.ts'
import { withBothBundles } from '../bundles.ts'
import { cpuMicrosOf } from '../cpu.ts'
import { compared, median } from '../ratios.ts'
import { UNLIMITED } from './gateways.ts'
import { leanCaller } from './lean-client.ts'
import { onStage } from './stage.ts'

const SETTINGS = [...UNLIMITED, RELAY]
/** The speed of a shared machine changes within a second, so a turn is much shorter than that. */
const TURNS = 100
const CALLS = 20
/** A cluster can have 5,000, and the stage has made some. */
const TOKENS = 4_990
const ALLOWED = ['*', ...Array.from({ length: 97 }, (_, at) => `list_${at}_*`)].map((tools) => ({
  team: 'bench',
  tools,
}))
const HI = JSON.stringify({ content: [{ type: 'text', text: 'hi' }] })
const ALLOW = JSON.stringify({ content: [], structuredContent: { allow: true } })

const startServer = async () => {
  const intercept = (body) => {
    const { id, params } = JSON.parse(body || '{}')
    const result = params?.arguments?.caller ? ALLOW : HI
    return (
      params?.name === 'about' && [
        200,
        `{"jsonrpc":"2.0","id":${JSON.stringify(id)},"result":${result}}`,
        'application/json',
      ]
    )
  }
  return Object.assign(await httpByHand(), { intercept })
}

/** Returns a function that gives the CPU time since its last use. That includes what the processes put off until after their turn. */
const cpuLaps = (...processes) => {
  let total = 0
  return () => {
    const before = total
    total = processes.reduce((sum, { pid }) => sum + cpuMicrosOf(pid), 0)
    return total - before
  }
}

const prepare = async ({ watch, program, command, desk, cluster, urls: [node], env, operator }, server) => {
  const admin = await operator('token mint --cluster --scope admin -q')
  const ask = async (method, path, body) => {
    const headers = { authorization: `Bearer ${admin}`, 'content-type': 'application/json' }
    const response = await fetch(node + path, { method, headers, body: body && JSON.stringify(body) })
    const answer = await response.json()
    assert.ok(response.ok, answer.message)
    return answer
  }
  const setRules = async (services) => {
    while ((await ask('PUT', '/v1/rules/admins', { teams: [], services, may_widen: true })).has_more);
  }
  const watcher = watch(
    'shop',
    ['shop', 'guarded', 'guard'].map((name) => ({ name, url: server.url })),
  )
  const callerAt = async (url, params, lap) => {
    const { value: call } = await until(60_000, url, () => leanCaller({ url, params, token: env.ROLLCALL_TOKEN }))
    return { call, lap }
  }
  const lap = cpuLaps(cluster.node(0), watcher)
  const callerOf = (name) =>
    callerAt(`${node}/mcp`, { name: 'call_tool', arguments: { id: `bench/${name}:about` } }, lap)
  const expose = async () => {
    const flags = [
      '--expose',
      String(server.port),
      '--no-detect',
      '--name',
      'exposed',
      '--key',
      desk.path('exposed.key'),
    ]
    const tunnel = program([command, 'run', ...flags])
    const { url } = await ask('GET', '/v1/relay')
    return callerAt(`${url}/bench/exposed/mcp`, { name: 'about' }, cpuLaps(cluster.node(0), tunnel))
  }
  const fill = async () => {
    const names = ['shop', 'guarded', ...Array.from({ length: 98 }, (_, at) => `shop-${at}`)]
    for (const name of names)
      await setRules([{ service: `bench/${name}`, allow: ALLOWED, disable: [{ tools: 'drop_*', reason: '' }] }])
    const { config } = loadConfig({ set: [`mesh.cluster_key_file=${cluster.keyFile}`] }, {})
    for (let at = 0; at < TOKENS; at++) {
      const grant = { sha256: randomBytes(32).toString('hex'), scopes: ['call'], teams: [], note: '' }
      const decision = await decide(config, { kind: 'grant', subjects: [], grant, nowMs: Date.now() })
      await ask('POST', '/v1/cluster/decisions', { decision: base64(decision) })
    }
  }
  const guard = async () => {
    const [{ entity_id: id }] = (await ask('GET', '/v1/watchers')).watchers
    await setRules([
      { service: 'bench/guarded', allow: ALLOWED, guards: ['bench/guard:about'], disable: [] },
      { service: 'bench/guard', watchers: [{ id, name: '' }], disable: [] },
    ])
    const caller = await callerOf('guarded')
    assert.equal((await ask('GET', '/v1/audit/calls?service=bench/guarded&limit=1')).calls[0].guard.verdict, 'allowed')
    return caller
  }
  return { free: await callerOf('shop'), expose, fill, guard }
}

/** Returns the time and the CPU time of a call in each round, for each caller. The first round only warms them up. */
const inTurns = async (callers, rounds) => {
  const micros = Array.from({ length: rounds + 1 }, () => callers.map(() => ({ time: 0, 'CPU time': 0 })))
  const inOrder = [...callers.entries()]
  for (const round of micros)
    for (let turn = 0; turn < TURNS; turn++)
      for (const [at, { call, lap }] of turn % 2 === 0 ? inOrder : inOrder.toReversed()) {
        const startedMs = performance.now()
        for (let done = 0; done < CALLS; done++) await call()
        round[at].time += (1_000 * (performance.now() - startedMs)) / (TURNS * CALLS)
        round[at]['CPU time'] += lap() / (TURNS * CALLS)
      }
  return micros.slice(1)
}

const compare = async (stages, rounds) => {
  const server = await startServer()
  try {
    const [theirs, ours] = await Promise.all(stages.map((stage) => prepare(stage, server)))
    const besideRelease = async (what, callers) => {
      const rowsOf = (micros) =>
        Object.entries(micros).map(([kind, value]) => ({ what: `${what}, ${kind}`, value, unit: 'µs' }))
      const times = await inTurns(callers, rounds)
      return compared(times.map(([other, own]) => ({ theirs: rowsOf(other), ours: rowsOf(own) })))
    }
    const withoutRules = await besideRelease('a call without rules', [theirs.free, ours.free])
    const relayed = await besideRelease('a request through the relay', [await theirs.expose(), await ours.expose()])
    await Promise.all([theirs.fill(), ours.fill()])
    const withRules = await besideRelease('a call with 10,000 rules and 5,000 tokens', [theirs.free, ours.free])
    const times = await inTurns([ours.free, await ours.guard()], rounds)
    const withGuard = ['time', 'CPU time'].map((kind) => ({
      what: `a call with a guard against one without, ${kind}`,
      value: median(times.map(([free, guarded]) => guarded[kind] / free[kind])),
      unit: '×',
      goal: { is: 'at most', value: 2.2 },
    }))
    return [...withoutRules, ...withRules, ...withGuard, ...relayed]
  } finally {
    server.close()
  }
}

export const guards = ({ argument, quick }) =>
  withBothBundles(argument, (released, checkout) =>
    onStage(
      1,
      SETTINGS,
      (theirs) => onStage(1, SETTINGS, (ours) => compare([theirs, ours], quick ? 3 : 5), checkout),
      released,
    ),
  )
