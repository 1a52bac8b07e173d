/** The start and the memory of `rollcall mcp`, beside the official server "memory" and an idle process of Node.js. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startEntry } from '../../../packages/calls/calls/test/nodes/support/bridged.ts'
import { age } from '../../../packages/command/connection/test/login-support.ts'
import { AUDIENCE, MockIssuer } from '../../../packages/command/connection/test/mock-issuer.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { npmPackage } from '../../clients/support/npm-package.ts'
import { withBundle } from '../bundles.ts'
import { answers, onStage, quantile } from './stage.ts'

const MEMORY = '@modelcontextprotocol/server-memory@2026.8.31'
const CALLS = 1_000

const residentMib = (pid) => Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1_024

const idleMib = async () => {
  const idle = spawn(process.execPath, ['-e', 'process.stdin.resume(); console.log()'])
  await once(idle.stdout, 'data')
  const mib = residentMib(idle.pid)
  idle.stdin.end()
  return mib
}

export const bridge = async ({ quick }) => {
  const [{ missing }, issuer] = [await npmPackage(MEMORY), await MockIssuer.start()]
  if (missing) throw new Error(missing)
  const memory = join(repoRoot, 'node_modules/.cache', MEMORY.replace('/', '-'), 'node_modules/.bin/mcp-server-memory')
  const settings = [
    'access.dashboard_client_id=rollcall',
    `access.issuers=${JSON.stringify([{ issuer: issuer.url, audiences: [AUDIENCE] }])}`,
    `access.grants=${JSON.stringify([{ claims: { groups: 'staff' }, scopes: ['search', 'call'] }])}`,
    'limits.reads_per_address_per_minute=0',
  ]
  const measure =
    (program) =>
    async ({ desk, urls: [url], mint, server, watch, caller }) => {
      watch('watcher', [{ name: 'shop', url: (await server()).url }])
      await answers(await caller(url, await mint()), 'shop')
      const login = desk.start(['login', '--registry', url], { BROWSER: 'true' })
      await login.printed(/^ {2}http\S+\n/m)
      await fetch(/^ {2}(http\S+)\n/m.exec(login.stderr)[1])
      await login.ended
      const start = (args) =>
        startEntry({ after: () => undefined }, { command: process.execPath, args, env: { HOME: desk.home } })
      const startMs = async (args) => {
        const began = performance.now()
        const { client } = await start(args)
        await client.listTools()
        const ms = performance.now() - began
        await client.close()
        return ms
      }
      const [own, ratios, times] = [[program, 'mcp', '--registry', url], [], []]
      while (ratios.length < (quick ? 5 : 15))
        ratios.push(times[times.push(await startMs(own)) - 1] / (await startMs([memory])))
      const [{ client, call }, idle] = [await start(own), await idleMib()]
      const row = (what) => ({
        what,
        value: residentMib(client.transport.pid) / idle,
        unit: '×',
        goal: { is: 'at most', value: 2 },
      })
      const figures = [
        { what: 'time until the tools are listed, median', value: quantile(times, 0.5), unit: 'ms' },
        {
          what: '… to that of the server "memory"',
          value: quantile(ratios, 0.5),
          unit: '×',
          goal: { is: 'at most', value: 1 },
        },
        { what: 'memory of an idle process', value: idle, unit: 'MiB' },
        row('memory of the bridge to that, after its start'),
      ]
      for (let count = 0; count < CALLS; count++) {
        if (count % 200 === 0) age(desk)
        if ((await call('shop:echo', { text: 'hi' })) !== 'hi') throw new Error('a call has failed')
      }
      figures.push(row('… after 1,000 calls and five renewals of the login'))
      await client.close()
      return figures
    }
  return withBundle('.', (program) => onStage(1, settings, measure(program))).finally(issuer.close)
}
