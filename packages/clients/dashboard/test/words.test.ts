import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Cluster, ClusterNode, Transition } from '../src/app/api.ts'
import {
  agreement,
  auditText,
  comparisonTitle,
  differenceText,
  duration,
  eventText,
  explain,
  healthText,
  isJoining,
  lossText,
  nodeState,
} from '../src/app/words.ts'

const node = (change: Partial<ClusterNode>): ClusterNode => ({
  node_id: change.name ?? 'a',
  name: 'node-a',
  url: '',
  mode: 'full',
  version: '0.1.0',
  self: false,
  state: 'alive',
  ready: true,
  last_seen: '2026-01-01T12:00:00.000Z',
  clock_offset_ms: 0,
  round_trip_ms: 1,
  attached_entities: 70,
  digest: 'ab',
  full: false,
  entities: { active: 212, inactive: 3, tombstones: 0 },
  ...change,
})
const cluster = (change: Partial<ClusterNode>, others: readonly ClusterNode[] = []): Cluster => {
  const nodes = [node({ self: true, ...change }), ...others]
  const converged = nodes.every(({ digest }) => digest === 'ab')
  const missing = nodes.filter(({ state }) => state !== 'alive').map(({ node_id }) => node_id)
  const problems = nodes
    .filter(({ digest, mode }) => digest !== 'ab' && mode === 'full')
    .map(({ node_id, full }) => ({ kind: full ? 'node_full' : 'node_syncing', severity: 'error', nodes: [node_id] }))
  const healthy = converged && missing.length === 0
  return { converged, missing, healthy, lag_seconds: 0, problems, node_id: 'a', nodes }
}
const sentence = (state: Cluster): string =>
  agreement(state)
    .map(({ text }) => text)
    .join(' ')

describe('the sentence about the nodes', () => {
  const others = [node({ name: 'node-b' }), node({ name: 'node-c' })]
  const cases: readonly (readonly [string, Cluster])[] = [
    ['All 3 nodes agree.', cluster({}, others)],
    ['Both nodes agree.', cluster({}, others.slice(1))],
    ['One node.', cluster({})],
    ['node-b does not answer.', cluster({}, [node({ name: 'node-b', state: 'dead' })])],
    ['The cluster needs attention.', cluster({}, [node({ name: 'node-b', digest: 'cd', full: true })])],
    ['The nodes are catching up with each other.', cluster({}, [node({ name: 'node-b', digest: 'cd' })])],
  ]
  for (const [expected, state] of cases) test(expected, () => assert.equal(sentence(state), expected))
})

test('a node that is not ready is joining only while it has no data', () => {
  assert.equal(isJoining(cluster({ ready: false, entities: { active: 0, inactive: 0, tombstones: 0 } })), true)
  assert.equal(isJoining(cluster({ ready: false })), false)
})

test('a node is in sync unless a problem is about it', () => {
  const edge = node({ name: 'node-d', digest: 'ef', mode: 'edge' })
  const state = cluster({}, [node({ name: 'node-b', digest: 'cd' }), node({ name: 'node-c' }), edge])
  assert.deepEqual(
    state.nodes.map((one) => nodeState(one, state)),
    ['in sync', 'syncing', 'in sync', 'edge node'],
  )
})

test('a lost node is named instead of an agreement of all nodes', () => {
  const others = [node({ name: 'node-b', state: 'suspect' }), node({ name: 'node-c' })]
  assert.equal(comparisonTitle(cluster({}, others)), 'node-b does not answer. The others have the same registrations.')
  assert.equal(sentence(cluster({}, others)), 'node-b does not answer.')
})

test('a converged cluster is not shown as healthy with an unlisted missing member or a severe warning', () => {
  const cases = [
    [{ ...cluster({}), healthy: false, missing: ['12D3KooWabcdef'] }, 'node …abcdef does not answer.'],
    [{ ...cluster({}, [node({ name: 'node-b' })]), healthy: false }, 'The cluster needs attention.'],
  ] as const
  for (const [state, text] of cases) {
    assert.deepEqual([comparisonTitle(state), healthText(state), sentence(state)], [text, text, text])
  }
})

test('edge nodes are not compared with the others, because they hold only some agents', () => {
  const edge = node({ name: 'node-d', mode: 'edge' })
  assert.equal(
    comparisonTitle(cluster({}, [node({ name: 'node-b' }), edge])),
    'Both nodes have the same registrations.',
  )
  assert.equal(comparisonTitle(cluster({}, [edge])), 'One node holds all agents.')
})

test('the loss of a node is explained by the agents that still depend on it', () => {
  assert.match(lossText(node({ attached_entities: 57 })), /^57 agents were last seen at it\./)
  assert.match(lossText(node({ attached_entities: 0 })), /^All agents that are alive are connected to other nodes\./)
  assert.match(lossText(node({ state: 'suspect' })), /The node may be restarting\.$/)
  assert.match(lossText(node({ state: 'dead' })), /remove it with “rollcall cluster remove”\.$/)
})

test('a difference names the state of an agent on each node', () => {
  const state = cluster({ name: 'node-a' }, [node({ name: 'node-b' }), node({ name: 'node-c' })])
  const [earlier, later] = ['2026-01-01T12:00:00.000Z', '2026-01-01T13:00:00.000Z']
  const textOf = (...found: readonly (readonly ['active' | 'missing' | 'deregistered', string | null])[]): string => {
    const replicas = found.map(([status, changed_at], at) => ({ node_id: `node-${'abc'[at]}`, status, changed_at }))
    return differenceText({ entity_id: 'zns:1', name: 'a', replicas }, state)
  }
  assert.equal(
    textOf(['active', later], ['active', later], ['missing', null]),
    'Alive on node-a, node-b. Missing on node-c.',
  )
  assert.equal(textOf(['active', later], ['active', earlier]), 'Alive on node-a. Alive with an older record on node-b.')
  assert.equal(textOf(['active', later], ['active', later]), 'Alive, with different records of the same time.')
})

test('the audit log is intact only if another node confirms it', () => {
  const state = cluster({}, [node({ name: 'node-b' })])
  const textOf = (result: 'ok' | 'broken' | 'tail_unwitnessed', witnesses: readonly string[] = []): string =>
    auditText({ result, length: 1_204, witnesses, reason: 'the hash of link 7 is wrong' }, state)
  assert.equal(textOf('ok', ['node-b']), 'The audit log is intact: 1,204 entries, confirmed by node-b.')
  assert.match(textOf('tail_unwitnessed'), /^The audit log has no gaps: 1,204 entries\. No other node confirms/)
  assert.equal(textOf('broken'), 'The audit log was changed: the hash of link 7 is wrong.')
})

test('a silence is explained by its reason', () => {
  const nowMs = new Date(2026, 0, 1, 14, 14).getTime()
  const time = new Date(2026, 0, 1, 14, 2).toISOString()
  const silence = (reason: string): Transition => ({
    at: time,
    type: 'inactive',
    entity_id: 'zns:1',
    name: 'a',
    status: 'inactive',
    reason,
    home_node: 'node-b',
    last_heartbeat: time,
  })
  const state = cluster({}, [node({ name: 'node-b' })])
  assert.equal(explain(silence('silence'), state, nowMs), 'No heartbeat since 14:02.')
  assert.equal(explain(silence('goodbye'), state, nowMs), 'Signed off at 14:02.')
  assert.match(
    explain(silence('lease_ended'), state, nowMs),
    /^No heartbeat since 14:02\. It was connected to node-b, which did not report\.$/,
  )
})

test('a removal is not described as a decision of the owner', () => {
  assert.equal(eventText({ type: 'deregistered', reason: 'owner' }), 'was deregistered')
  assert.equal(eventText({ type: 'deregistered', reason: 'removed' }), 'was removed')
  assert.equal(eventText({ type: 'inactive', reason: 'from_future' }), 'fell silent')
  assert.equal(eventText({ type: 'inactive', reason: 'goodbye' }), 'signed off')
})

test('durations use the largest unit', () => {
  const minute = 60_000
  assert.deepEqual([4_400, 59_000, 12 * minute, 125 * minute, 49 * 60 * minute].map(duration), [
    '4 s',
    '59 s',
    '12 min',
    '2 h',
    '2 days',
  ])
})
