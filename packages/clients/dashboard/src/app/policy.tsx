/** Says whether the cluster has a policy, and which nodes have it. Only admins may ask. */
import type { ClusterPolicyJson } from '@rollcall/answers'
import type { JSX } from 'preact'
import { type Cluster, useApi } from './api.ts'
import { Problem, Section, WithCode } from './parts.tsx'
import { ago, nodeOf, problemsOf } from './words.ts'

/** A change of the policy causes no event. */
const REFRESH_MS = 10_000

const policyText = (
  { applied: [latest], unconfirmed = [] }: ClusterPolicyJson,
  cluster: Cluster,
  nowMs: number,
): string => {
  if (latest === undefined)
    return 'The cluster has no policy, so each node follows its own settings. `rollcall cluster apply` sets one.'
  // A policy also has rules, and nobody knows what a missing node has received.
  const doubts = problemsOf(cluster).filter(({ kind }) => kind === 'rules_differ' || kind === 'member_missing')
  const names = new Set([...unconfirmed, ...doubts.flatMap(({ nodes }) => nodes.map((id) => nodeOf(id, cluster)))])
  const spread =
    names.size === 0
      ? 'All nodes have it.'
      : `These nodes have not confirmed that they have it: ${[...names].join(', ')}.`
  return `The policy was applied ${ago(latest.at, nowMs)}. ${spread}`
}

export const Policy = ({ cluster, nowMs }: { cluster: Cluster; nowMs: number }): JSX.Element => {
  const { value, error } = useApi<ClusterPolicyJson>('/v1/cluster/policy', Math.floor(nowMs / REFRESH_MS))
  return (
    <Section title="Policy">
      {/* The section for operators says why a node is not ready. */}
      {error === undefined || error.code === 'node_not_ready' ? null : <Problem error={error} />}
      {value === undefined ? null : (
        <p>
          <WithCode text={policyText(value, cluster, nowMs)} />
        </p>
      )}
    </Section>
  )
}
