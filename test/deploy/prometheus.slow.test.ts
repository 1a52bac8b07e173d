/** Prometheus loads the alert rules, and has data for each panel of the Grafana dashboard. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { repoRoot } from '../../scripts/repo.ts'
import { moreBeats, SingleNodeAgent } from '../e2e/support/beating.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { metricsText, READ_TOKEN } from '../e2e/support/metrics.ts'
import { Cluster } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'

test('promtool accepts the alert rules, which fire for lasting problems and not for a rolling restart', (t) => {
  if (spawnSync('promtool', ['--version']).status !== 0) return t.skip('promtool is not installed')
  for (const args of [
    ['check', 'rules', 'alerts.yml'],
    ['test', 'rules', 'alerts.test.yml'],
  ]) {
    const { status, stdout, stderr } = spawnSync('promtool', args, {
      cwd: join(repoRoot, 'deploy/prometheus'),
      encoding: 'utf8',
    })
    assert.equal(status, 0, stdout + stderr)
  }
})

/** Queries of the Grafana dashboard by panel title, with values for the variables of Grafana. */
const dashboardQueries = async (): Promise<readonly (readonly [title: string, query: string])[]> => {
  const text = await readFile(join(repoRoot, 'deploy/grafana/rollcall.json'), 'utf8')
  const { panels }: { panels: { title: string; targets: { expr: string }[] }[] } = JSON.parse(text)
  return panels.flatMap(({ title, targets }) =>
    targets.map(
      ({ expr }) => [title, expr.replaceAll('$job', 'rollcall').replaceAll('$__rate_interval', '10s')] as const,
    ),
  )
}

test('promtool finds no fault in the metrics, and Prometheus has data for each panel of the dashboard', async (t) => {
  if (spawnSync('prometheus', ['--version']).status !== 0) return t.skip('prometheus is not installed')
  const cluster = await Cluster.start(2)
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-prometheus-'))
  let prometheus: ChildProcess | undefined
  t.after(async () => {
    if (prometheus?.kill() === true) await once(prometheus, 'exit')
    await cluster.stop()
    await rm(folder, { recursive: true })
  })
  const agent = new ZyndAgent('live')
  assert.equal((await agent.register(cluster.node(0).url)).status, 201)
  const beating = new SingleNodeAgent(agent, cluster.node(0))
  t.after(() => beating.stop())
  await moreBeats([beating], 1)

  const config = join(folder, 'prometheus.yml')
  const port = await freePort()
  await writeFile(
    config,
    `global: { scrape_interval: 1s }
rule_files: [${join(repoRoot, 'deploy/prometheus/alerts.yml')}]
scrape_configs:
  - job_name: rollcall
    authorization: { credentials: ${READ_TOKEN} }
    static_configs:
      - targets: [${cluster.nodes.map(({ url }) => `'${new URL(url).host}'`).join(', ')}]
`,
  )
  const options = [
    `--config.file=${config}`,
    `--storage.tsdb.path=${folder}/data`,
    `--web.listen-address=127.0.0.1:${port}`,
  ]
  prometheus = spawn('prometheus', options, { stdio: 'ignore' })
  for (const [title, query] of await dashboardQueries()) {
    // A healthy cluster drops nothing.
    const isEnough = (results: readonly unknown[]) => results.length > 0 || title === 'Dropped by limits'
    await until(30_000, `data for ${title}: ${query}`, async () => {
      const response = await fetch(`http://127.0.0.1:${port}/api/v1/query?query=${encodeURIComponent(query)}`)
      const { data, error } = await response.json()
      assert.equal(error, undefined)
      return isEnough(data.result)
    })
  }
  const text = await metricsText(cluster.node(0).url)
  assert.match(text, /^rollcall_peer_last_seen_seconds\{peer="node-1",peer_id="\w+"\} /m)
  const { status, stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], { input: text, encoding: 'utf8' })
  assert.deepEqual([status, stdout, stderr], [0, '', ''])
})
