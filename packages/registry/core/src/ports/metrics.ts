/**
 * Metrics by name, without the `rollcall_` prefix. The Prometheus adapter and docs/metrics.md are generated from `METRICS` and
 * from those of the modules, which see `MetricsWith` theirs. Unknown names do not compile. Append only.
 *
 * Labels must not contain entity ids, because their number is unbounded.
 */
export interface Metrics<Counter extends string = never, Gauge extends string = never> {
  count(name: CounterName | Counter, labels?: Labels, by?: number): void
  gauge(name: GaugeName | Gauge, value: number, labels?: Labels): void
  /** Removes all series of a metric, such as those of things that are gone. */
  clear(name: GaugeName | Counter): void
  observe(name: HistogramName, value: number, labels?: Labels): void
}

export type MetricsWith<Own extends MetricSpecs> = Metrics<NameOf<Own, 'counter'>, NameOf<Own, 'gauge'>>

export type Labels = Readonly<Record<string, string>>

export interface MetricSpec {
  readonly kind: 'counter' | 'gauge' | 'histogram'
  readonly labels: readonly string[]
  readonly help: string
}

export type MetricSpecs = Readonly<Record<string, MetricSpec>>

export const METRICS = {
  entities: { kind: 'gauge', labels: ['status'], help: 'Entities by status, as seen by this node.' },
  suspects: { kind: 'gauge', labels: [], help: 'Active entities whose connection is lost, as seen by this node.' },
  suspicions_total: { kind: 'counter', labels: ['reason'], help: 'Times that an entity became suspect, by reason.' },
  contents: { kind: 'gauge', labels: [], help: 'Tool lists and long texts that records name. Equal ones count once.' },
  services: { kind: 'gauge', labels: [], help: 'Services with an owner.' },
  transitions_total: {
    kind: 'counter',
    labels: ['from', 'to', 'reason'],
    help: 'Status transitions applied by this node.',
  },
  heartbeats_total: {
    kind: 'counter',
    labels: ['outcome'],
    help: 'Heartbeats received, by outcome.',
  },
  heartbeat_verify_seconds: { kind: 'histogram', labels: [], help: 'Time to verify one heartbeat signature.' },
  heartbeat_gap_seconds: {
    kind: 'histogram',
    labels: [],
    help: 'Time between consecutive accepted heartbeats of an entity.',
  },
  duplicate_instances_total: {
    kind: 'counter',
    labels: [],
    help: 'Detected cases of two processes using the same key.',
  },
  sessions: { kind: 'gauge', labels: ['kind'], help: 'Open heartbeat sockets, by kind.' },
  session_closes_total: {
    kind: 'counter',
    labels: ['code'],
    help: 'Heartbeat sockets closed by this node, by close code.',
  },
  gossip_messages_total: {
    kind: 'counter',
    labels: ['direction', 'outcome'],
    help: 'Gossip messages, by direction and outcome.',
  },
  gossip_propagation_seconds: {
    kind: 'histogram',
    labels: [],
    help: 'Time from sending a gossip message to applying it on this node.',
  },
  sync_rounds_total: { kind: 'counter', labels: ['outcome'], help: 'Anti-entropy rounds, by outcome.' },
  sync_bytes_total: {
    kind: 'counter',
    labels: ['direction'],
    help: 'Bytes transferred by anti-entropy, by direction.',
  },
  sync_repairs_total: { kind: 'counter', labels: [], help: 'Entries repaired by anti-entropy.' },
  peers: { kind: 'gauge', labels: ['state'], help: 'Known peers, by state: alive, suspect or dead.' },
  peer_last_seen_seconds: {
    kind: 'gauge',
    labels: ['peer', 'peer_id'],
    help: 'Seconds since the last message from a peer, by the name and id of its node.',
  },
  cluster_converged: {
    kind: 'gauge',
    labels: [],
    help: '1 if the reachable nodes agree, else 0. It is also 1 on each side of a network partition.',
  },
  tombstones: { kind: 'gauge', labels: [], help: 'Tombstones held by this node.' },
  capacity_used_ratio: {
    kind: 'gauge',
    labels: [],
    help: 'Fraction of limits.entities in use. The node rejects registrations from 15/16.',
  },
  bloom_fill_ratio: { kind: 'gauge', labels: [], help: 'Fraction of bits set in the bloom filter of this node.' },
  bloom_rebuild_seconds: {
    kind: 'histogram',
    labels: [],
    help: 'Time to rebuild the bloom filter, in steps.',
  },
  search_seconds: { kind: 'histogram', labels: [], help: 'Duration of searches.' },
  forwarded_nodes: { kind: 'histogram', labels: [], help: 'Full nodes asked per request (edge nodes).' },
  audit_length: { kind: 'gauge', labels: [], help: 'Links in the audit chain of this node.' },
  http_request_seconds: { kind: 'histogram', labels: ['route', 'code'], help: 'Duration of HTTP requests.' },
  queue_length: { kind: 'gauge', labels: ['queue'], help: 'Items waiting in a bounded queue.' },
  dropped_total: {
    kind: 'counter',
    labels: ['queue', 'reason'],
    help: 'Items dropped because of a full queue or a limit.',
  },
  store_write_seconds: { kind: 'histogram', labels: ['durable'], help: 'Duration of store writes.' },
  name_conflicts_total: {
    kind: 'counter',
    labels: ['kind'],
    help: 'Handles and names lost to an earlier claim.',
  },
  event_loop_lag_seconds: {
    kind: 'histogram',
    labels: [],
    help: 'Delay of a timer that is due every 20 ms.',
  },
  peers_diverged: {
    kind: 'gauge',
    labels: [],
    help: 'Running peers whose data differs from that of this node for longer than changes need to arrive.',
  },
  cluster_lag_seconds: {
    kind: 'gauge',
    labels: [],
    help: 'Age of the oldest change that this node or a reachable one may still lack.',
  },
  cluster_members_missing: { kind: 'gauge', labels: [], help: 'Members from which no status arrives.' },
  cluster_problems: {
    kind: 'gauge',
    labels: ['kind', 'severity', 'node'],
    help: 'Problems of all nodes, by the node that they are about. A series exists only while its problem lasts.',
  },
  cluster_warnings: { kind: 'gauge', labels: ['kind'], help: 'Warnings in the status of the cluster, by kind.' },
  cluster_healthy: {
    kind: 'gauge',
    labels: [],
    help: '1 if no problem of the cluster is an error, else 0.',
  },
  dormant_tombstones: { kind: 'gauge', labels: [], help: 'Purged tombstones that this node keeps on disk.' },
  ready: { kind: 'gauge', labels: [], help: '1 if this node serves requests, else 0.' },
  build_info: {
    kind: 'gauge',
    labels: ['version', 'nodejs_version', 'node', 'node_id', 'mode'],
    help: 'Always 1. The labels hold the version of rollcall and of Node.js, and the name, id and mode of this node.',
  },
} as const satisfies MetricSpecs

type NameOf<Specs extends MetricSpecs, Kind extends MetricSpec['kind']> = {
  [Name in keyof Specs & string]: Kind extends Specs[Name]['kind'] ? Name : never
}[keyof Specs & string]

export type CounterName = NameOf<typeof METRICS, 'counter'>
export type GaugeName = NameOf<typeof METRICS, 'gauge'>
export type HistogramName = NameOf<typeof METRICS, 'histogram'>
