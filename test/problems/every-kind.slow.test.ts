/** Causes each declared kind of problem at one node, and looks for its start and its end at every surface of another. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { PROBLEM_KINDS } from '@rollcall/core'
import { agreement, nodeState, nodeTone } from '../../packages/clients/dashboard/src/app/words.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { CAUSES, OPEN_POLICY } from './causes.ts'
import { eventually, METRICS_PORT, pass, startSite } from './site.ts'

// Waiting for hours would cost a minute even on this clock. The tests of the alerts cover the patience.
for (const declaration of Object.values(PROBLEM_KINDS)) declaration.patienceMinutes &&= 0.5

/** Nodes that are not connected can both send an event, with the same id (W4). */
const CUTS_NETWORK = new Set(['member_missing', 'nodes_unconnected', 'handover_waiting'])

const site = await startSite()
const { a, b, c, received, command, read } = site
/** The series that a has exported for each kind. */
const exported = new Map()

const problemOf = async (kind, at = a) => (await read('/v1/cluster', at)).problems.find((one) => one.kind === kind)

const seriesOf = async (kind) => {
  const metrics = await (await fetch(`http://127.0.0.1:${METRICS_PORT}/metrics`)).text()
  return metrics.split('\n').find((line) => line.startsWith(`rollcall_cluster_problems{kind="${kind}"`))
}

const events = () => received.webhook.flatMap(({ data }) => data.events)
const slackIds = () =>
  received.slack.flatMap(({ blocks }) => blocks.flatMap(({ elements = [] }) => elements.map(({ text }) => text)))
const managed = ({ id }) => received.alertmanager.flat().findLast(({ annotations }) => annotations.event_id === id)

const dashboardOf = (cluster) => ({
  headline: agreement(cluster)
    .map(({ text }) => text)
    .join(' '),
  marked: cluster.nodes.filter((node) => nodeTone(node, cluster) !== '' && nodeState(node, cluster) !== 'in sync'),
})

const findStart = async (kind) => {
  const { severity, remedy } = PROBLEM_KINDS[kind]
  const { alert = 'cluster.problem' } = PROBLEM_KINDS[kind]
  const isOfKind = ({ type, reason, subject }) =>
    type === alert && (alert !== 'cluster.problem' || reason === kind) && (alert !== 'node.down' || subject === c.id)
  const event = await eventually('the alert', () => events().find(isOfKind)).catch((error) => {
    assert.fail(`${error.message}; a has ${JSON.stringify(a.registry.cluster.problems())}`)
  })
  await eventually('the other formats', () => slackIds().includes(event.id) && managed(event))
  assert.ok(Date.parse(managed(event).endsAt) > Date.now())
  assert.equal(managed(event).labels.severity, severity === 'error' ? 'critical' : 'warning')

  const problem = await eventually('the problem at a', () => problemOf(kind))
  assert.deepEqual([problem.severity, problem.remedy], [severity, remedy])
  assert.ok(Date.parse(problem.since) < Date.parse(event.timestamp) + 2_000)
  const { since: _, ...atB } = await problemOf(kind, b)
  assert.deepEqual({ ...atB, since: problem.since }, problem, 'all nodes use the same words')

  const status = await command('status')
  assert.equal(status.stdout.split(`${severity}: ${problem.text}; ${remedy}`).length, 2, status.stdout)
  const cluster = await read('/v1/cluster')
  if (severity === 'error') assert.deepEqual([status.code, cluster.healthy], [1, false])
  const doctor = JSON.parse((await command('doctor --json')).stdout).rungs.find(({ rung }) => rung === 'cluster')
  assert.equal(doctor.result, cluster.healthy ? 'warning' : 'fail')
  assert.ok(doctor.cause.includes(problem.text) && doctor.remedy.includes(remedy), JSON.stringify(doctor))
  const { headline, marked } = dashboardOf(cluster)
  assert.doesNotMatch(headline, /agree\.$/)
  for (const id of problem.nodes) assert.ok(marked.some(({ node_id }) => node_id === id))
  exported.set(kind, await eventually('the metric', () => seriesOf(kind)))
  return { event, problem }
}

const findEnd = async (kind, { event, problem }) => {
  const ofSubject = () => events().filter(({ subject }) => subject === event.subject)
  const end = await eventually('the end of the alert', () => ofSubject().find(({ type }) => type === 'alert.ended'))
  assert.deepEqual([end.ends, end.text.startsWith('This alert has ended: ')], [event.type, true])
  await eventually('the other formats', () => slackIds().includes(end.id) && managed(event).annotations.end_event_id)
  await eventually('a cluster without problems', site.isCalm)
  const status = await command('status')
  assert.deepEqual([status.code, status.stdout.includes(problem.text)], [0, false])
  assert.match((await command('doctor')).stdout, /ok +cluster/)
  assert.deepEqual(dashboardOf(await read('/v1/cluster')), { headline: 'All 3 nodes agree.', marked: [] })
  await eventually('the end of the metric', async () => (await seriesOf(kind)) === undefined)
  const ids = ofSubject().map(({ id }) => id)
  assert.deepEqual(CUTS_NETWORK.has(kind) ? [...new Set(ids)] : ids, [event.id, end.id], 'the cluster sends each once')
}

const forgetAlerts = async () => {
  assert.ok(site.isCalm(), `an earlier test has left ${JSON.stringify(a.registry.cluster.problems())}`)
  // The alerts about side effects end a moment later.
  await eventually('the end of all alerts', () => {
    const last = new Map(events().map((event) => [event.subject, event.type]))
    return [...last.values()].every((type) => ['alert.ended', 'key.used', 'test'].includes(type))
  })
  for (const messages of Object.values(received)) messages.length = 0
}

test('S6: each declared kind of problem has a cause in this test', () => {
  assert.deepEqual(Object.keys(CAUSES).sort(), Object.keys(PROBLEM_KINDS).sort())
})

for (const [kind, cause] of Object.entries(CAUSES))
  test(`S6, W9: ${kind} starts and ends at every surface of another node`, async () => {
    await forgetAlerts()
    const repair = await cause(site)
    const started = await findStart(kind).finally(repair)
    await findEnd(kind, started)
  })

test('the shipped rules for Prometheus fire for the series of each kind, and end with it', (t) => {
  if (spawnSync('promtool', ['--version']).status !== 0) return t.skip('promtool is not installed')
  const firing = (minutes, exp_samples) => ({
    expr: 'count by (kind, severity) (ALERTS{alertstate="firing"})',
    eval_time: `${minutes}m`,
    exp_samples,
  })
  const expected = Object.entries(PROBLEM_KINDS).map(([kind, { severity }]) => ({
    labels: `{kind="${kind}", severity="${severity === 'error' ? 'critical' : 'warning'}"}`,
    value: 1,
  }))
  const input_series = [...exported.values()].map((line) => ({
    series: line.replace(/ \d+$/, ''),
    values: '1x20 stale',
  }))
  const file = join(site.cluster.folder, 'rules.test.yml')
  const tests = [
    { interval: '1m', input_series, promql_expr_test: [firing(10, []), firing(18, expected), firing(23, [])] },
  ]
  writeFileSync(file, JSON.stringify({ rule_files: [join(repoRoot, 'deploy/prometheus/alerts.yml')], tests }))
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' })
  assert.equal(status, 0, stdout + stderr)
})

test('S3, W8: a node that is cut off from a policy which changes only a rule is named, and the use of the key is an alert', async () => {
  const policy = `${OPEN_POLICY}[teams.payments]\n`
  await site.apply(policy)
  await pass(30_000)
  await forgetAlerts()
  const before = (await read('/v1/cluster/policy')).applied[0].at
  site.network.partition([c.id])
  await site.apply(`${policy}[services."payments/ledger".allow]\npayments = ["*"]\n`)
  const { applied, unconfirmed } = await read('/v1/cluster/policy')
  assert.deepEqual([applied[0].at > before, unconfirmed], [true, ['c']])
  assert.deepEqual((await eventually('the problem', () => problemOf('rules_differ'))).nodes, [c.id])
  assert.match((await command('status')).stdout, /not converged.*the rules, tokens or policy at c differ/s)
  await pass(120_000)
  const alerts = events().map(({ type, name }) => `${type} ${name}`)
  // The node c still reaches the receiver, and reports the other two.
  assert.deepEqual(alerts.sort(), ['key.used policy', 'node.down a', 'node.down b', 'node.down c'])
  site.network.heal()
  await eventually('a cluster without problems', site.isCalm)
})

test('S3: a rule that a command sets counts for convergence too', async () => {
  c.blocked = ['/rollcall/rules/1']
  await site.run('service disable payments/ledger --reason audit --no-strict')
  assert.deepEqual((await eventually('the problem', () => problemOf('rules_differ', c))).nodes, [c.id])
  assert.equal((await read('/v1/cluster')).converged, false)
  c.blocked = []
  await eventually('a cluster without problems', site.isCalm)
})

test('P8: networks that only the settings of a node open are a problem that names both places', async () => {
  await c.restart(['access.read=token', 'registration.policy=token', 'access.open_networks=10.0.0.0/8'])
  await site.apply('[access]\nread = "token"\n[teams.payments]\n')
  const about = async () => (await read('/v1/cluster')).problems.find(({ key }) => key === `settings_ignored:${c.id}`)
  const { text } = await eventually('the problem', about)
  assert.equal(text, 'the policy of the cluster overrules access.open_networks in the settings of c')
})
