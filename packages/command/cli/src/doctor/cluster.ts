/** Checks the cluster, and keeps other checks from blaming the agent for a fault of the nodes. */

import { type ClusterStatus, missingText, problemsIn, sentenceOf } from '@rollcall/cluster'
import { EXIT } from '@rollcall/terminal'
import { type Finding, failed, passed } from './checks.ts'

/** Warnings under which a node can show an agent as inactive that sends its heartbeats correctly. */
export const LIVENESS_WARNINGS: readonly string[] = ['settings_differ', 'clock_differs', 'duplicate_node']

const REPAIR = 'Repair the cluster first: rollcall status shows its state. The agent may be working correctly.'

export const checkCluster = (cluster: ClusterStatus): Finding => {
  const { healthy, nodes } = cluster
  const problems = problemsIn(cluster)
  const cause = problems.map(({ text }) => text).join('; ')
  // The weightiest comes first: a restart, for example, is harmful while the settings file is broken.
  const remedies = [...new Set(problems.flatMap(({ remedy }) => remedy ?? []))]
  const steps = remedies.map((text, at) => (remedies.length > 1 ? `(${at + 1}) ${text}` : text))
  const remedy = steps.length === 0 ? 'See `rollcall status`.' : `What to do: ${steps.join('; ')}.`
  if (!healthy) return failed(cause, remedy, EXIT.failed)
  if (problems.length > 0) return { result: 'warning', cause, remedy }
  return passed(nodes.length === 1 ? 'one node' : `all ${nodes.length} nodes agree`)
}

/** Replaces the remedy of a failure if the cluster has a problem of one of these kinds. */
export const withWarnings = (finding: Finding, cluster: ClusterStatus, kinds: readonly string[]): Finding => {
  const texts = problemsIn(cluster)
    .filter(({ kind }) => kinds.includes(kind))
    .map(sentenceOf)
  if (finding.result !== 'fail' || texts.length === 0) return finding
  return { ...finding, cause: `${finding.cause}; the nodes are at fault: ${texts.join(' ')}`, remedy: REPAIR }
}

/** Adds to a failure that the heartbeats may arrive on the other side of a split. */
export const withMissing = (finding: Finding, cluster: ClusterStatus): Finding =>
  finding.result !== 'fail' || cluster.whole
    ? finding
    : { ...finding, cause: `${finding.cause}; ${missingText(cluster)}` }
