/** One `rollcall run --file` watches 1,000 services at a node with default limits. Needs Linux. */
import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { RollcallClient } from '@rollcall/client'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { until } from '../e2e/support/wait.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { type BenchNode, BenchNodes } from './bench-node.ts'

const COUNT = 1_000

const cpuSeconds = (pid: number | undefined): number => {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
    .slice(11)
  return (Number(user) + Number(system)) / Number(execFileSync('getconf', ['CLK_TCK']).toString())
}

const megabytes = (pid: number | undefined, line: string): number =>
  (Number(new RegExp(`${line}:\\s*(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1_024) / 1e6

/** Stops the node, changes its folder, and starts it again. */
const whileStopped = async (node: BenchNode, change: () => void): Promise<void> => {
  await node.stopGracefully()
  change()
  await node.start({ join: [] })
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  // Tools are read again within five minutes. The quick run ends before that.
  const seconds = quick ? 60 : 300
  const servers = await new ManyServers().start()
  const all = await BenchNodes.of(1, [])
  const figures: Figure[] = []
  try {
    const registries = await Promise.all(all.nodes.map(async (node) => (await node.start({ join: [] })).url))
    const client = new RollcallClient({ registries })
    const active = async (labels: string[] = []): Promise<number> =>
      (await client.search({ labels, limit: 1 })).total_found
    const allHave = (label: string) =>
      until(300_000, `all have ${label}`, async () => (await active([label])) === COUNT || pause(250, false))
    await atBuiltDesk(async (desk) => {
      const lines = Array.from({ length: COUNT }, (_, at) => {
        const path = ['mcp', 'a2a', 'web', 'tcp'][at % 4]
        const check = path === 'tcp' ? '    protocol: http\n    check: tcp\n' : ''
        return `  - name: service-${at}\n    url: ${servers.url}/${path}/${at}\n${check}`
      })
      const save = (edition: number): void =>
        writeFileSync(
          desk.path('services.yaml'),
          `defaults: { labels: { edition: ${edition} } }\nservices:\n${lines.join('')}`,
        )
      save(1)
      const watcher = desk.start(['run', '--file', desk.path('services.yaml'), '--registry', registries.join()])
      const { pid } = watcher.child
      const { tookMs } = await allHave('edition:1')
      say(`all are active; measuring for ${seconds} s`)
      const before = cpuSeconds(pid)
      await pause(seconds * 1_000)
      const share = (100 * (cpuSeconds(pid) - before)) / seconds
      figures.push(
        { what: 'first start: all active', value: tookMs / 1_000, unit: 's' },
        { what: '… CPU time of the watcher', value: before, unit: 's' },
        { what: 'afterwards: CPU time', value: share, unit: '% of a core', goal: { is: 'at most', value: 10 } },
        { what: '… memory', value: megabytes(pid, 'VmRSS'), unit: 'MB', goal: { is: 'at most', value: 150 } },
        { what: '… most memory at any time', value: megabytes(pid, 'VmHWM'), unit: 'MB' },
        { what: '… active', value: await active(), unit: '', goal: { is: 'at least', value: COUNT } },
      )

      say('changing all records, and restoring the store from before')
      const [node] = all.nodes
      await whileStopped(node, () => cpSync(node.dataDir, desk.path('backup'), { recursive: true }))
      save(2)
      await allHave('edition:2')
      await whileStopped(node, () => {
        rmSync(node.dataDir, { recursive: true })
        cpSync(desk.path('backup'), node.dataDir, { recursive: true })
      })
      const repairS = (await allHave('edition:2')).tookMs / 1_000
      figures.push(
        { what: 'after a restore: all current', value: repairS, unit: 's', goal: { is: 'at most', value: 60 } },
        { what: '… most memory at any time', value: megabytes(pid, 'VmHWM'), unit: 'MB' },
      )
    })
    return figures
  } finally {
    servers.stop()
    await all.stop()
  }
}

export const fleet: Bench = {
  name: 'fleet',
  what: 'memory and CPU time of one watcher of 1 000 services: MCP, A2A, HTTP and TCP in equal parts',
  run,
}
