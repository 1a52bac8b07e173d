/** Converts nodes to JSON, in the format of this API (api.md) and in that of Zynd's clients (zynd-wire.md §4.4). */

import type { ClusterNodeJson, ComparisonJson } from '@rollcall/answers'
import type { Cluster, ClusterNodeView, Comparison, NodeView } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { base16, formatKey, formatSignature, nodePublicKey } from '@rollcall/protocol'
import { registryId } from './entity-view.ts'

/** Compares names so that `node-2` comes before `node-10`. */
const { compare } = new Intl.Collator('en', { numeric: true })

/** The nodes are sorted by name, so that all nodes give the same order. */
export const clusterJson = (cluster: Cluster) => {
  const { converged, reasons, lagMs, missing, whole, warnings, healthy, nodes, ...view } = cluster.view()
  const { searchModel: model, tokenless, problems } = view
  const sorted = nodes.toSorted((a, b) => compare(a.name, b.name))
  return {
    problems: problems.map(({ sinceMs, nodes, ...words }) => ({
      ...words,
      nodes: [...nodes],
      since: isoTime(sinceMs),
    })),
    converged,
    reasons: [...reasons],
    lag_seconds: lagMs / 1_000,
    missing: [...missing],
    whole,
    healthy,
    warnings: warnings.map(({ kind, nodes, text }) => ({ kind, nodes: [...nodes], text })),
    ...(tokenless.length > 0 && {
      refused_without_token: tokenless.map(({ node, addresses }) => ({ node, addresses: [...addresses] })),
    }),
    node_id: cluster.nodeId,
    nodes: sorted.map(clusterNodeJson),
    ...(model && { search_model: { name: model.name, fingerprint: model.fingerprint, progress: model.progress } }),
  }
}

const clusterNodeJson = (node: ClusterNodeView): ClusterNodeJson => ({
  node_id: node.id,
  name: node.name,
  url: node.url,
  mode: node.mode,
  version: node.version,
  self: node.self,
  state: node.state,
  ready: node.ready,
  connected: node.connected,
  last_seen: isoTime(node.lastSeenMs),
  clock_offset_ms: node.clockOffsetMs,
  round_trip_ms: node.roundTripMs ?? null,
  attached_entities: node.attached ?? null,
  digest: node.digest,
  full: node.full,
  entities: { ...node.counts, dormant: node.dormant },
  audit: node.auditHead === undefined ? null : auditJson(node.auditHead),
})

export const comparisonJson = ({ atMs, nodes, complete, differences }: Comparison): ComparisonJson => ({
  compared_at: isoTime(atMs),
  node_ids: [...nodes],
  complete,
  differences: differences.map(({ id, name, replicas }) => ({
    entity_id: id,
    name,
    replicas: replicas.map(({ node, status, changedAtMs }) => ({
      node_id: node,
      status,
      changed_at: changedAtMs === undefined ? null : isoTime(changedAtMs),
    })),
  })),
})

const auditJson = (head: NonNullable<ClusterNodeView['auditHead']>): ClusterNodeJson['audit'] => ({
  number: head.number,
  hash: base16(head.hash),
  ...('signature' in head ? { signature: formatSignature(head.signature) } : {}),
})

export const peerJson = (node: ClusterNodeView) => ({
  registry_id: registryId(node.id),
  node_id: node.id,
  name: node.name,
  address: node.url,
  public_key: formatKey(nodePublicKey(node.id)),
  agent_count: registeredOn(node),
  state: node.state,
  last_seen: isoTime(node.lastSeenMs),
  latency_ms: node.roundTripMs ?? null,
})

/** Returns the number of entities on a node, active and inactive. */
export const registeredOn = ({ counts }: Pick<NodeView, 'counts'>): number => counts.active + counts.inactive
