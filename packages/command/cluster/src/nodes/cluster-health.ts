/** Describes the health of a cluster. A split is converged on each side, so convergence alone is never shown as good. */

import type { Cluster, ClusterHealth, ClusterProblem } from '@rollcall/client'
import type { Terminal } from '@rollcall/terminal'

export type ClusterStatus = Cluster & ClusterHealth

/** One word for scripts. Only a healthy cluster is `converged`. */
export const healthWord = ({ converged, whole, healthy }: ClusterStatus): string => {
  if (!converged) return 'diverged'
  if (!whole) return 'incomplete'
  return healthy ? 'converged' : 'unhealthy'
}

export const missingText = ({ missing, nodes }: ClusterStatus): string => {
  const names = missing.map((id) => nodes.find((node) => node.node_id === id)?.name || id)
  return `no status arrives from ${names.join(', ') || 'the other nodes'}, whose changes may be missing here`
}

export type ShownProblem = Pick<ClusterProblem, 'kind' | 'severity' | 'text'> & { readonly remedy?: string }

/** During an upgrade, the new command waits for nodes that have no list of problems yet, and must say why. */
export const problemsIn = (cluster: ClusterStatus): readonly ShownProblem[] => {
  if (cluster.problems !== undefined) return cluster.problems
  const severity = cluster.healthy ? 'warning' : 'error'
  const reasons = [...(cluster.whole ? [] : [missingText(cluster)]), ...cluster.reasons]
  return [...reasons.map((text) => ({ kind: '', text })), ...cluster.warnings].map(({ kind, text }) => ({
    kind,
    text,
    severity,
  }))
}

export const sentenceOf = ({ text, remedy }: ShownProblem): string => (remedy ? `${text}; ${remedy}` : text)

/** Returns the verdict, then the problems. @param unreached why this computer cannot use some machines. */
export const healthLines = (
  { style }: Terminal,
  cluster: ClusterStatus,
  unreached: readonly string[] = [],
): readonly string[] => {
  const { converged, healthy } = cluster
  const verdict = converged ? 'not healthy, although the reachable nodes agree' : 'not converged'
  const labels = { error: style.red('error:'), warning: style.yellow('warning:') }
  return [
    healthy ? style.green('converged: all nodes reported the same list') : style.red(verdict),
    ...problemsIn(cluster).map((problem) => `  ${labels[problem.severity]} ${sentenceOf(problem)}`),
    ...unreached.map((text) => `  ${labels.error} ${text}`),
    ...(cluster.refused_without_token ?? []).map(
      ({ node, addresses }) => `  ${node} has lately refused requests without a token from ${addresses.join(', ')}`,
    ),
  ]
}
