/** The settings that belong to no module. A test finds settings that no code reads. */
import { LIMITS, NODE_MODES } from '@rollcall/protocol'
import { ACCESS_SETTINGS } from './access-settings.ts'
import type { ConfigOf } from './config.ts'
import { FORMATS } from './formats.ts'
import { LIMIT_SETTINGS } from './limit-settings.ts'
import type { Setting } from './setting.ts'

const DAY = 86_400

export const NODE_SETTINGS = [
  {
    key: 'node.name',
    kind: 'text',
    default: '',
    reason: 'Name of this node in lists and logs. Other nodes see its first 100 characters. Empty: the host name.',
  },
  {
    key: 'node.address',
    kind: 'text',
    format: FORMATS.optional_host,
    default: '',
    reason:
      'Host name or IP address at which other machines reach this one. Unless they are set too, the node then listens on all interfaces, and http.public_url and mesh.announce are this address with the ports that it listens on.',
  },
  {
    key: 'node.data_dir',
    kind: 'text',
    path: true,
    default: './data',
    reason:
      'Directory for the key and the store of this node. Must be on persistent storage and used by one process only.',
  },
  {
    key: 'node.backup_dir',
    kind: 'text',
    path: true,
    default: '',
    reason:
      'Directory into which a full node writes a backup after each midnight (UTC). It keeps the last seven. Empty: no backups.',
  },
  {
    key: 'node.mode',
    kind: 'choice',
    choices: NODE_MODES,
    default: 'full',
    reason:
      'A full node holds all entities. An edge node holds only the agents that send it heartbeats, and passes all other requests to the full nodes at their http.public_url.',
  },
  {
    key: 'node.registry_host',
    kind: 'text',
    format: FORMATS.name_host,
    default: 'rollcall',
    reason:
      'First part of full names (host/handle/name), and the domain for DNS, Traefik and catalogs. Must be the same on every node. Lookups of full names ignore it.',
  },

  {
    key: 'http.listen',
    kind: 'text',
    format: FORMATS.host_port,
    default: '127.0.0.1:8081',
    reason: 'Listen address of the API and of heartbeat sessions. The default accepts only local connections.',
  },
  {
    key: 'http.public_url',
    kind: 'text',
    format: FORMATS.optional_url,
    default: '',
    reason:
      'URL at which clients reach this node. Clients and nodes learn it for failover. Empty: as node.address says, or else the address in http.listen, with the host name for 0.0.0.0.',
  },
  {
    key: 'http.dashboard_url',
    kind: 'text',
    format: FORMATS.optional_url,
    default: '',
    reason:
      'URL at which browsers reach the dashboard; the same on every node. Links in alerts and for connecting an account begin with it, and so does the redirect URI that providers get. Empty: http.public_url.',
  },
  {
    key: 'http.trust_proxy',
    kind: 'flag',
    default: false,
    max: 10,
    reason:
      'Reads the client address from X-Forwarded-For, and the scheme from X-Forwarded-Proto. A number says how many addresses your proxies append to the first; true is 1. Without such a proxy, or with too high a number, clients can forge their address.',
  },
  {
    key: 'http.mcp',
    kind: 'flag',
    default: true,
    reason: 'Serves search to language models at /mcp (Model Context Protocol).',
  },
  {
    key: 'http.tls_certificate_file',
    kind: 'text',
    path: true,
    default: '',
    reason:
      'Certificate (PEM) of this node or its reverse proxy. The proof of identity of this node includes its key fingerprint. Reloaded when it changes. Empty: no fingerprint.',
  },
  {
    key: 'http.tls_key_file',
    kind: 'text',
    secretFile: true,
    default: '',
    reason:
      'Private key (PEM) of http.tls_certificate_file. The node then serves HTTPS instead of HTTP. Reloaded when it changes. Empty: HTTP.',
  },

  {
    key: 'mesh.listen',
    kind: 'text',
    format: FORMATS.multiaddr,
    default: '/ip4/127.0.0.1/tcp/9001/ws',
    reason:
      'Listen address for other nodes. The default accepts only local connections; use /ip4/0.0.0.0/tcp/9001/ws for all interfaces.',
  },
  {
    key: 'mesh.announce',
    kind: 'list',
    format: FORMATS.multiaddr,
    max: 16,
    default: [],
    reason: 'Addresses to announce to other nodes instead of the listen addresses. Empty: as node.address says.',
  },
  {
    key: 'mesh.join',
    kind: 'list',
    format: FORMATS.multiaddr,
    max: LIMITS.membersMax,
    default: [],
    reason:
      'Nodes to connect to. Retried without limit. A few are enough: the node discovers the others. Empty: the node waits for connections.',
  },
  {
    key: 'mesh.cluster_key_file',
    kind: 'text',
    secretFile: true,
    default: '',
    reason:
      'Private key that certifies the nodes of the cluster. Created if missing. Nodes that use the same file form one cluster. Empty: cluster.key in node.data_dir.',
  },

  ...ACCESS_SETTINGS,

  {
    key: 'registration.policy',
    kind: 'choice',
    choices: ['open', 'token', 'developers'],
    default: '',
    reason:
      'Registrations that this node accepts: all, only those whose token has the scope register, or only those of teams and of listed developers. Not set: as the policy of the cluster says, and token if it has none.',
  },
  {
    key: 'registration.developers',
    kind: 'list',
    format: FORMATS.developer_id,
    max: 1_000,
    default: [],
    reason: 'Developers whose entities may register if registration.policy is developers.',
  },
  {
    key: 'registration.expire_unused_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 1,
    max: 365 * DAY,
    default: DAY,
    reason:
      'Time after which a registration expires if its entity has never sent a heartbeat. Must be the same on every node.',
  },

  {
    key: 'heartbeat.interval_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.05,
    max: 3600,
    default: 30,
    reason:
      'Interval between the heartbeats of an entity. Shorter intervals detect failures sooner but cause more load.',
  },
  {
    key: 'heartbeat.inactive_threshold_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.15,
    max: DAY,
    default: 300,
    reason:
      "Time without a heartbeat after which an entity is inactive. Ten intervals tolerate eight lost heartbeats or a slow restart. Agents with Zynd's SDKs send one every 30 s and need 70 to survive a lost one.",
  },
  {
    key: 'heartbeat.max_clock_skew_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.05,
    max: 3600,
    default: 60,
    reason:
      'Maximum difference between the clocks of entities and nodes. Larger values tolerate worse clocks but allow replays for longer.',
  },

  {
    key: 'gossip.batch_window_ms',
    kind: 'integer',
    unit: 'milliseconds',
    min: 0,
    max: 1000,
    default: 50,
    reason:
      'Time for which status changes are collected into one message. Longer windows add delay, shorter ones add messages.',
  },
  {
    key: 'gossip.max_message_bytes',
    kind: 'integer',
    unit: 'bytes',
    min: 4096,
    max: 256 * 1024,
    default: 65_536,
    reason:
      'Maximum size of a gossip message. Larger messages save signatures, smaller ones keep connections responsive.',
  },

  {
    key: 'sync.interval_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.05,
    max: 3600,
    default: 30,
    reason:
      'Maximum time between two anti-entropy rounds with a peer; at least 300 s while either is full. A round without differences costs less than 1 KB.',
  },

  {
    key: 'tombstone.retention_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.1,
    max: 365 * DAY,
    default: DAY,
    reason:
      'Time for which requests for a deregistered entity return entity_deregistered with details. Afterwards its tombstone leaves memory, digest and capacity, and stays on disk (limits.dormant_tombstones). Should be the same on every node.',
  },
  {
    key: 'tombstone.forget_after_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.1,
    max: 3650 * DAY,
    default: 7 * DAY,
    reason:
      'Time after which an unreachable node is removed from the list of nodes. Only the addresses in mesh.join and in the invitation are then still dialed.',
  },

  {
    key: 'bloom.rebuild_interval_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.1,
    max: DAY,
    default: 300,
    reason: 'Interval at which the bloom filter of all entities is rebuilt, to drop those that left.',
  },
  {
    key: 'bloom.false_positive_rate',
    kind: 'number',
    unit: 'share',
    min: 0.0001,
    max: 0.5,
    default: 0.01,
    reason:
      'Share of other words that the bloom filter seems to contain. A tenth of it costs about 6 more bits per word.',
  },

  {
    key: 'search.default_limit',
    kind: 'integer',
    unit: 'results',
    min: 1,
    max: 1000,
    default: 20,
    reason: 'Results per page if the request sets no limit.',
  },
  {
    key: 'search.max_limit',
    kind: 'integer',
    unit: 'results',
    min: 1,
    max: 1000,
    default: 100,
    reason: 'Maximum results per page. Larger pages take longer and cannot be interrupted.',
  },
  {
    key: 'search.timeout_ms',
    kind: 'integer',
    unit: 'milliseconds',
    min: 10,
    max: 60_000,
    default: 1500,
    reason:
      'Timeout of a search. A search that waits longer, as on a busy node, fails with `timeout`. Ranking is never interrupted: it takes milliseconds.',
  },

  {
    key: 'onboarding.mode',
    kind: 'choice',
    choices: ['restricted', 'open'],
    default: 'restricted',
    reason:
      'restricted: `zynd auth login` gets a developer key from a web page. open: there is no such page and the command creates no key. Both modes accept developers with their own key.',
  },
  {
    key: 'onboarding.auth_url',
    kind: 'text',
    format: FORMATS.optional_url,
    default: '',
    reason: 'URL of the page that issues developer keys. Empty: /onboard of this node.',
  },

  {
    key: 'security.zynd_signatures',
    kind: 'flag',
    default: true,
    reason:
      "Accepts requests and heartbeats signed in Zynd's format. They have no nonce, so disable this to prevent replays.",
  },
  {
    key: 'security.admin_token_file',
    kind: 'text',
    secretFile: true,
    default: '',
    reason:
      'File with the hashes of the admin tokens. Empty: admin-tokens in the data directory. Without tokens, admin requests over the network are disabled.',
  },
  {
    key: 'security.cors_origins',
    kind: 'list',
    format: FORMATS.origin,
    max: 100,
    default: [],
    reason:
      'Origins of the web pages that may call the API from a browser, and use what is open without a token. Empty: any page, but only with a token.',
  },

  ...LIMIT_SETTINGS,

  {
    key: 'log.level',
    kind: 'choice',
    choices: ['debug', 'info', 'warn', 'error'],
    default: 'info',
    reason: 'Minimum level of log lines. debug logs every heartbeat.',
  },
  {
    key: 'log.format',
    kind: 'choice',
    choices: ['auto', 'json', 'pretty'],
    default: 'auto',
    reason: 'Format of log lines. auto: pretty on a terminal, else one JSON object per line.',
  },
  {
    key: 'log.audit',
    kind: 'flag',
    default: false,
    reason:
      'Also writes each record of the audit log as a line of the level info, so that a collector has it when this node is lost.',
  },

  {
    key: 'metrics.listen',
    kind: 'text',
    format: FORMATS.optional_host_port,
    default: '',
    reason:
      'Listen address that serves /metrics to everyone who can reach it. Empty: only /metrics on http.listen, which needs a token.',
  },
] as const satisfies readonly Setting[]

export type NodeConfig = ConfigOf<typeof NODE_SETTINGS>
