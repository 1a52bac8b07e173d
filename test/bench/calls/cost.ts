/** The CPU time that node and watcher take for a call, beside that of a release. The two take turns at the same server. */
import { httpByHand } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { until } from '../../e2e/support/wait.ts'
import { withBothBundles } from '../bundles.ts'
import { cpuMicrosOf } from '../cpu.ts'
import { compared } from '../ratios.ts'
import { UNLIMITED } from './gateways.ts'
import { leanCaller } from './lean-client.ts'
import { onStage } from './stage.ts'

const rows = (count) =>
  Array.from({ length: count }, (_, id) => ({
    id,
    customer: `Søren ${id}`,
    note: 'Paid by transfer, two days late.',
    cents: 7 * id,
  }))
const hi = { type: 'text', text: 'hi' }
const RESULTS = {
  'a small result': { content: [hi] },
  '1 MB of text': { content: [hi, { type: 'text', text: JSON.stringify(rows(8_200), undefined, 1) }] },
  '1 MB of objects': { content: [hi], structuredContent: { rows: rows(11_000) } },
  '1 MB of image': { content: [hi, { type: 'image', mimeType: 'image/png', data: 'iVBORw0KGg'.repeat(100_000) }] },
}

const startServer = async () => {
  const texts = new Map(Object.entries(RESULTS).map(([kind, result]) => [kind, JSON.stringify(result)]))
  const intercept = (body) => {
    const { id, params } = JSON.parse(body || '{}')
    const result = texts.get(params?.arguments?.kind)
    const event = `event: message\ndata: {"result":${result},"jsonrpc":"2.0","id":${JSON.stringify(id)}}\n\n`
    return result && [200, event, 'text/event-stream']
  }
  return Object.assign(await httpByHand(), { intercept })
}

/** Returns a function for each row, which measures it. */
const prepare = async ({ watch, cluster, command, urls: [node], env }, server) => {
  const pids = [cluster.nodes[0].pid, watch('shop', [{ name: 'shop', url: server.url }]).pid]
  const edge = await cluster.add({ program: command, settings: ['node.mode=edge'] })
  const measures = []
  for (const kind of Object.keys(RESULTS)) {
    const [values, count] = [{ kind }, kind.includes('MB') ? 4 : 300]
    const ways = {
      call_tool: {
        url: `${node}/mcp`,
        params: { name: 'call_tool', arguments: { id: 'bench/shop:about', arguments: values } },
      },
      'own address': { url: `${node}/mcp/bench/shop`, params: { name: 'about', arguments: values } },
    }
    if (!kind.includes('MB')) ways['edge node'] = { ...ways.call_tool, url: `${edge.url}/mcp` }
    for (const [way, to] of Object.entries(ways)) {
      const busy = way === 'edge node' ? [...pids, edge.pid] : pids
      const micros = () => busy.reduce((sum, pid) => sum + cpuMicrosOf(pid), 0)
      const { value: call } = await until(60_000, way, () => leanCaller({ ...to, token: env.ROLLCALL_TOKEN }))
      measures.push(async () => {
        const before = micros()
        for (let done = 0; done < count; done++) await call()
        return { what: `${kind}, ${way}`, value: (micros() - before) / count, unit: 'µs' }
      })
    }
  }
  return measures
}

/** Short turns, so that a slow phase of the machine meets both sides. */
const TURNS = 10
const meanOf = (turns) => ({ ...turns[0], value: turns.reduce((sum, { value }) => sum + value, 0) / turns.length })

const compare = async (stages, quick) => {
  const server = await startServer()
  try {
    const [theirs, ours] = await Promise.all(stages.map((stage) => prepare(stage, server)))
    const rounds = Array.from({ length: quick ? 2 : 4 }, () => ({ theirs: [], ours: [] }))
    for (const round of rounds)
      for (const at of ours.keys()) {
        const turns = { theirs: [], ours: [] }
        for (let turn = 0; turn < TURNS; turn++) {
          turns.theirs.push(await theirs[at]())
          turns.ours.push(await ours[at]())
        }
        for (const side of ['theirs', 'ours']) round[side].push(meanOf(turns[side]))
      }
    // The first round only warms both up.
    return compared(rounds.slice(1))
  } finally {
    server.close()
  }
}

export const cost = ({ argument, quick }) =>
  withBothBundles(argument, (released, checkout) =>
    onStage(
      1,
      UNLIMITED,
      (theirs) => onStage(1, UNLIMITED, (ours) => compare([theirs, ours], quick), checkout),
      released,
    ),
  )
