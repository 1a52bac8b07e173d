/** Describes the health of a cluster. A split is converged on each side, so convergence alone is never shown as good. */
import type { Cluster, ClusterHealth } from '@rollcall/client'
import type { Context } from '../program/context.ts'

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

/** Returns the verdict, then the reasons and warnings. */
export const healthLines = ({ style }: Pick<Context, 'style'>, cluster: ClusterStatus): readonly string[] => {
  const { converged, whole, healthy, reasons, warnings } = cluster
  const problem = converged ? 'not healthy, although the reachable nodes agree' : 'not converged'
  return [
    healthy ? style.green('converged: all nodes reported the same list') : style.red(problem),
    ...(whole ? [] : [`  ${missingText(cluster)}`]),
    ...reasons.map((reason) => `  ${reason}`),
    ...warnings.map(({ text }) => `  ${style.yellow('warning:')} ${text}`),
    ...(cluster.refused_without_token ?? []).map(
      ({ node, addresses }) => `  ${node} has lately refused requests without a token from ${addresses.join(', ')}`,
    ),
  ]
}
