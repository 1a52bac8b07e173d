/** The list of 50 selected tools of 20 servers, beside the list of 50 tools directly at one server of the official SDK. */
import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { editor, plainClient } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { freePort } from '../../e2e/support/free-port.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage, quantile } from './stage.ts'

const SERVER = fileURLToPath(new URL('fifty-tools.ts', import.meta.url))

export const selection = ({ quick }) =>
  onStage(1, [], async ({ urls, mint, program, watch }) => {
    const [direct, lean] = await Array.fromAsync(['usual', 'lean'], async (kind) => {
      const port = await freePort()
      program([SERVER, String(port), kind])
      return `http://127.0.0.1:${port}/mcp`
    })
    watch(
      'east',
      Array.from({ length: 20 }, (_, at) => ({ name: `server-${at}`, url: `${direct}?copy=${at}` })),
    )
    const tools = Array.from({ length: 50 }, (_, at) => `bench/server-${at % 20}:tool_${at}`)
    const [selected, token] = [`${urls[0]}/mcp?tools=${tools}`, await mint()]
    await until(
      120_000,
      'all tools',
      async () => (await plainClient(selected, token).ask('tools/list')).result?.tools.length === 50,
    )
    const clients = {
      'on the wire': async (url) => {
        const client = plainClient(url, token)
        await client.begin()
        return { list: async () => (await client.ask('tools/list')).result }
      },
      'with the official client': async (url) => {
        const { client } = await editor(url, token)
        return { list: () => client.listTools(undefined, { cacheMode: 'bypass' }), close: () => client.close() }
      },
    }
    const figures = []
    for (const [how, connect] of Object.entries(clients)) {
      const [sides, times] = [await Array.fromAsync([selected, direct, lean], connect), [[], [], []]]
      for (let round = 0; round < (quick ? 200 : 1_000); round++)
        for (const [at, { list }] of sides.entries()) {
          const startMs = performance.now()
          assert.equal((await list()).tools.length, 50)
          times[at].push(performance.now() - startMs)
        }
      for (const { close } of sides) await close?.()
      const [own, other, least] = times.map((all) => quantile(all, 0.5))
      figures.push(
        { what: `the selection, ${how}`, value: own, unit: 'ms', goal: { is: 'at most', value: other } },
        { what: `one server directly, ${how}`, value: other, unit: 'ms', ratio: other / own },
        { what: `one with a finished list, ${how}`, value: least, unit: 'ms', ratio: least / own },
      )
    }
    return figures
  })
