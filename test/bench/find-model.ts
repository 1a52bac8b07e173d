/** Measures what `search.model` costs with the public catalog: while all tools are encoded, and afterwards. */
import { existsSync, readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { installModel } from '../../packages/node/encoder/test/nodes/support.ts'
import { NativeSession } from '../e2e/support/native-agent.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'
import { treeOf } from './cpu.ts'
import { costVia, registerAll, SETTINGS, setNamed } from './find-tools.ts'
import { httpLanes } from './load/rivals/http.ts'
import { runLanes } from './load/rivals/lane.ts'
import { hasTools } from './weak-cases.ts'

const TURNS = 10
const BEATING = 100

const progressOf = async ({ url }: BenchNode): Promise<string> =>
  (await (await fetch(`${url}/v1/cluster`)).json()).search_model.progress

/** Counts the pages that both processes share twice. */
const megabytesOf = (...pids: readonly number[]): number =>
  pids.reduce((sum, pid) => sum + Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]), 0) *
  0.001_024

/** Returns the rate of look-ups while the encoder runs, as a share of that while it is suspended. */
const lookupShare = async (node: BenchNode, encoder: number, agents: readonly ZyndAgent[]): Promise<number> => {
  const messages = agents.map(({ id }) => ({ method: 'GET' as const, path: `/v1/entities/${id}` }))
  const lanes = await httpLanes(messages, { port: Number(new URL(node.url).port), connections: 16 }, false)
  await runLanes(lanes, 3)
  const answered = { SIGSTOP: 0, SIGCONT: 0 }
  for (let turn = 0; turn < TURNS; turn++)
    for (const signal of ['SIGSTOP', 'SIGCONT'] as const) {
      process.kill(encoder, signal)
      answered[signal] += (await runLanes(lanes, 0.5)).answered
    }
  return answered.SIGCONT / answered.SIGSTOP
}

const beatUntilEncoded = async (node: BenchNode, agents: readonly ZyndAgent[]): Promise<Figure[]> => {
  const sessions = await Promise.all(
    agents.map(async (agent) => ({ agent, session: await NativeSession.open(node.url, [agent]) })),
  )
  const startedMs = performance.now()
  let [sent, lost] = [0, 0]
  while (!/^([1-9]\d{3,}) of \1 /.test(await progressOf(node))) {
    if (performance.now() - startedMs > 3_600_000) throw new Error('the tools are not encoded after an hour')
    const beats = await Promise.allSettled([pause(1_000), ...sessions.map(({ agent, session }) => session.beat(agent))])
    sent += sessions.length
    lost += beats.filter((beat) => 'reason' in beat).length
  }
  return [
    { what: `time until ${await progressOf(node)}`, value: (performance.now() - startedMs) / 1_000, unit: 's' },
    { what: `heartbeats lost meanwhile, of ${sent}`, value: lost, unit: '', goal: { is: 'at most', value: 0 } },
  ]
}

const run = async ({ say }: BenchOptions): Promise<readonly Figure[]> => {
  const [catalog, model] = [setNamed('mcp-catalog'), await installModel(process.env.ROLLCALL_SEARCH_MODEL)]
  if ('missing' in model) throw new Error(model.missing)
  process.env.NODE_PATH = model.modules
  const clusters = [
    await BenchNodes.of(1, SETTINGS),
    await BenchNodes.of(1, [...SETTINGS, `search.model=${model.folder}`]),
  ]
  let encoder: number | undefined
  try {
    const [plain, node] = await Promise.all(
      clusters.flatMap(({ nodes }) => nodes).map((one) => one.start({ join: [] })),
    )
    await until(60_000, 'the model', async () => (await progressOf(node)).endsWith('encoded'))
    encoder = treeOf(node.started.pid).at(-1) as number
    process.kill(encoder, 'SIGSTOP')
    say(`registering ${catalog.documents.length} servers at a node with the model and at one without`)
    await Promise.all([plain, node].map((one) => registerAll(one, catalog)))
    say('encoding')
    const agents = catalog.documents
      .filter((one) => !hasTools(one))
      .slice(0, BEATING)
      .map(({ id }) => new ZyndAgent(id))
    const [share, beats] = await Promise.all([lookupShare(node, encoder, agents), beatUntilEncoded(node, agents)])
    say('searching')
    const without = (await costVia(plain, 'API', catalog, 2)).filter(({ what }) => what.includes('answered'))
    const times = await costVia(node, 'API', catalog, 2, 40)
    const growth = megabytesOf(node.started.pid, encoder) - megabytesOf(plain.started.pid)
    return [
      ...beats,
      { what: 'rate of look-ups meanwhile', value: 100 * share, unit: '%', goal: { is: 'at least', value: 50 } },
      ...without.map(({ what, value, unit }) => ({ what: `${what}, without the model`, value, unit })),
      ...times,
      { what: 'growth of memory', value: growth, unit: 'MB', goal: { is: 'at most', value: 200 } },
      ...(await costVia(node, 'MCP', catalog, 2, 40)),
      {
        what: 'searches for which the model was overloaded',
        value: (await node.metrics()).get('rollcall_search_model_queries_total{outcome="overloaded"}') ?? 0,
        unit: '',
      },
    ]
  } finally {
    if (encoder !== undefined && existsSync(`/proc/${encoder}`)) process.kill(encoder, 'SIGKILL')
    await Promise.all(clusters.map((one) => one.stop()))
  }
}

export const findModel: Bench = {
  name: 'find-model',
  what: 'time and memory that search.model takes with the tools of a public catalog',
  run,
}
