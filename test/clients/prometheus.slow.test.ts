/** Prometheus finds active entities through a node. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { startViews } from '../../packages/node/discovery/test/harness.ts'
import { moreBeats, SingleNodeAgent } from '../e2e/support/beating.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { documented } from './support/documented.ts'

test('promtool discovers an active agent and not an inactive one', async (t) => {
  if (spawnSync('promtool', ['--version']).status !== 0) return t.skip('promtool is not installed')
  const cluster = await Cluster.start(1)
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-prometheus-'))
  t.after(async () => {
    await cluster.stop()
    await rm(folder, { recursive: true })
  })
  const node = cluster.node(0)
  const [live, silent] = [new ZyndAgent('live'), new ZyndAgent('silent')]
  for (const [port, agent] of [live, silent].entries())
    assert.equal((await agent.register(node.url, { entity_url: `http://127.0.0.1:${7_001 + port}` })).status, 201)
  const beating = new SingleNodeAgent(live, node)
  t.after(() => beating.stop())
  await moreBeats([beating], 1)
  const config = join(folder, 'prometheus.yml')
  await writeFile(config, await documented('docs/proxies.md', 'scrape_configs', { 'http://127.0.0.1:8081': node.url }))
  const { stdout } = await promisify(execFile)('promtool', [
    'check',
    'service-discovery',
    '--timeout=5s',
    config,
    'agents',
  ])
  const found: { labels: Record<string, string> }[] = JSON.parse(stdout)
  assert.deepEqual(
    found.map(({ labels }) => [labels.agent, labels.instance]),
    [['live', '127.0.0.1:7001']],
  )
})

test('promtool reads labels whose keys it does not allow', async (t) => {
  if (spawnSync('promtool', ['--version']).status !== 0) return t.skip('promtool is not installed')
  const { url, add } = await startViews(t)
  add(1, { name: '天气', labels: { 'app.example/tier': 'gold', größe: 'L' } })
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-prometheus-'))
  t.after(() => rm(folder, { recursive: true }))
  const config = join(folder, 'prometheus.yml')
  const sources = { http_sd_configs: [{ url: `${url}/v1/discovery/prometheus?label=app.example/tier:gold` }] }
  await writeFile(config, JSON.stringify({ scrape_configs: [{ job_name: 'agents', ...sources }] }))
  const { stdout } = await promisify(execFile)('promtool', [
    'check',
    'service-discovery',
    '--timeout=5s',
    config,
    'agents',
  ])
  assert.match(stdout, /"__meta_rollcall_label_app_example_tier": "gold"/)
})
