/** Measures what the start of an editor costs a node that offers as many tools as the largest public set has. */
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { until } from '../../e2e/support/wait.ts'
import { PER_SERVICE, startShops } from './shops.ts'
import { onStage, quantile } from './stage.ts'

const TOOLS = 8_327
const WARM_UP = 500

export const greeting = ({ quick }) =>
  onStage(
    1,
    ['limits.reads_per_address_per_minute=0', 'limits.registrations_per_address_per_minute=0'],
    async ({ urls: [url], mint, watch }) => {
      const [servers, token, agent] = [await startShops(TOOLS), await mint(), new Agent({ keepAlive: true })]
      const count = Math.ceil(TOOLS / PER_SERVICE)
      const base = `http://127.0.0.1:${servers.address().port}`
      watch(
        'shops',
        Array.from({ length: count }, (_, at) => ({ name: `shop-${at}`, url: `${base}/${at}`, interval: '1h' })),
      )
      const headers = {
        authorization: `Bearer ${token}`,
        accept: 'application/json, text/event-stream',
        'content-type': 'application/json',
      }
      const ask = async (method, params) => {
        const startedMs = performance.now()
        const sent = request(`${url}/mcp`, { agent, method: 'POST', headers }).end(
          JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
        )
        const body = await text((await once(sent, 'response'))[0])
        return { tookMs: performance.now() - startedMs, result: JSON.parse(body.slice(body.indexOf('{'))).result }
      }
      const greet = () =>
        ask('initialize', {
          protocolVersion: '2025-11-25',
          capabilities: {},
          clientInfo: { name: 'bench', version: '1' },
        })
      try {
        await until(600_000, 'all tools', async () => (await greet()).result?.instructions.includes(`${TOOLS} tools`))
        const find = () => ask('tools/call', { name: 'find_tools', arguments: { query: 'orders' } })
        await until(600_000, 'the index', async () => !(await find()).result.content[0].text.includes('"complete"'))
        const timesOf = async (send) => {
          const times = []
          for (let round = 0; round < WARM_UP + (quick ? 600 : 3_000); round++) times.push((await send()).tookMs)
          return times.slice(WARM_UP)
        }
        const [greetings, pings] = [await timesOf(greet), await timesOf(() => ask('ping'))]
        const overview = await ask('tools/call', { name: 'find_tools', arguments: {} })
        return [
          {
            what: `initialize with ${TOOLS} tools in ${count} services, p50`,
            value: quantile(greetings, 0.5),
            unit: 'ms',
          },
          { what: 'the same, p99', value: quantile(greetings, 0.99), unit: 'ms', goal: { is: 'at most', value: 10 } },
          { what: 'ping, p50', value: quantile(pings, 0.5), unit: 'ms' },
          { what: 'ping, p99', value: quantile(pings, 0.99), unit: 'ms' },
          { what: 'initialize against ping, p50', value: quantile(greetings, 0.5) / quantile(pings, 0.5), unit: '×' },
          { what: 'instructions', value: (await greet()).result.instructions.length, unit: 'characters' },
          { what: 'overview', value: Buffer.byteLength(overview.result.content[0].text), unit: 'bytes' },
        ]
      } finally {
        agent.destroy()
        servers.close().closeAllConnections()
      }
    },
  )
