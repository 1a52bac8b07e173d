/**
 * Measures the first view of the dashboard in Chromium, on three nodes with a hundred thousand entities: the time until it
 * shows agents, its memory, and the time until a killed node is shown.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClusterKey, loadNodeKey } from '@rollcall/node'
import type { Page } from 'playwright-core'
import { launchBrowser } from '../browser/page.ts'
import { NodeProcess } from '../e2e/support/node-process.ts'
import type { Bench, BenchOptions, Figure } from './bench.ts'
import { beatRow } from './seed/split.ts'
import { LargeStore } from './seed/stores.ts'

const SETTINGS = ['heartbeat.inactive_threshold_seconds=3000', 'limits.socket_idle_seconds=3600']
/** Loads of the page. The first one fills the cache of the browser. */
const LOADS = 5
/** Time to stay on the page before its memory is measured, in milliseconds. */
const WATCH_MS = 10_000

/** Gives all nodes the same entities. Each is the home of a third of the active ones. */
const prepare = async (store: LargeStore, nodes: readonly NodeProcess[], active: number): Promise<void> => {
  const homes = await Promise.all(nodes.map(async ({ dataDir }) => (await loadNodeKey(dataDir)).nodeId))
  const wallMs = Date.now()
  const beats = Array.from({ length: active }, (_, number) => {
    const home = homes[number % homes.length]
    if (home === undefined) throw new Error('no nodes')
    return beatRow(store.record(number), { number, wallMs, home })
  })
  for (const node of nodes) await store.copyTo(node.dataDir, beats)
}

/** Returns the time from the start of the navigation until the headline and the list of agents are visible. */
const loadMs = async (page: Page, url: string): Promise<number> => {
  await page.goto(url, { waitUntil: 'commit' })
  await page.locator('h1').filter({ hasText: 'alive' }).waitFor()
  await page.locator('a.row').first().waitFor()
  return page.evaluate(() => performance.now())
}

/** Returns the size of the JavaScript heap after a garbage collection, in megabytes. */
const heapMb = async (page: Page): Promise<number> => {
  const session = await page.context().newCDPSession(page)
  await session.send('HeapProfiler.collectGarbage')
  const { usedSize } = await session.send('Runtime.getHeapUsage')
  return usedSize / 1e6
}

const measure = async (nodes: readonly NodeProcess[], page: Page): Promise<readonly Figure[]> => {
  const [first, , last] = nodes
  if (first === undefined || last === undefined) throw new Error('no nodes')
  const times: number[] = []
  for (let load = 0; load < LOADS; load++) times.push(await loadMs(page, first.url))
  await page.waitForTimeout(WATCH_MS)
  const memory = await heapMb(page)
  await last.kill()
  const killedMs = performance.now()
  await page.getByRole('region', { name: 'Not answering' }).getByText('last seen at it').waitFor({ timeout: 60_000 })
  const lostSeconds = (performance.now() - killedMs) / 1_000
  const [cold = 0, ...warm] = times
  return [
    { what: 'first load until agents are visible', value: cold, unit: 'ms', goal: { is: 'at most', value: 1_000 } },
    { what: 'slowest further load', value: Math.max(...warm), unit: 'ms', goal: { is: 'at most', value: 1_000 } },
    { what: 'JavaScript heap of the page', value: memory, unit: 'MB', goal: { is: 'at most', value: 60 } },
    { what: 'time until a killed node is shown', value: lostSeconds, unit: 's', goal: { is: 'at most', value: 20 } },
  ]
}

const run = async ({ quick, say }: BenchOptions): Promise<readonly Figure[]> => {
  const count = quick ? 5_000 : 100_000
  const active = count / 5
  const store = await LargeStore.of(count, say)
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-bench-run-'))
  await createClusterKey(join(folder, 'cluster.key'))
  const settings = [...SETTINGS, `mesh.cluster_key_file=${join(folder, 'cluster.key')}`]
  // Each node joins those that were started before it.
  const addresses: string[] = []
  const nodes = ['node-a', 'node-b', 'node-c'].map(
    (name) => new NodeProcess({ name, dataDir: join(folder, name), settings, join: addresses }),
  )
  const browser = await launchBrowser()
  try {
    say(`adding heartbeats of ${active} entities`)
    await prepare(store, nodes, active)
    say('starting three nodes')
    for (const node of nodes) {
      addresses.push((await node.start()).mesh)
      await node.ready()
    }
    say('opening the dashboard')
    const figures = await measure(nodes, await browser.newPage())
    return [
      { what: 'entities', value: count, unit: '' },
      { what: 'active entities', value: active, unit: '' },
      ...figures,
    ]
  } finally {
    await browser.close()
    for (const node of nodes.slice(0, addresses.length)) await node.kill()
    await rm(folder, { recursive: true, force: true })
  }
}

export const dashboard: Bench = {
  name: 'dashboard',
  what: 'first view of the dashboard in a browser with 100 000 entities on three nodes',
  run,
}
