/** Settings of earlier releases. A node accepts them with a warning. default.toml leaves them out. */
import { LIMITS } from '@rollcall/protocol'
import { FORMATS, type Setting } from '@rollcall/settings'

export const DEPRECATED_SETTINGS = [
  {
    key: 'mesh.psk_file',
    kind: 'text',
    secretFile: true,
    default: '',
    deprecated: true,
    reason:
      'The cluster key is derived from this file, so everyone who holds it can admit nodes and remove agents. mesh.cluster_key_file and `rollcall cluster invite` replace it.',
  },
  {
    key: 'mesh.allow_peers',
    kind: 'list',
    format: FORMATS.peer_id,
    max: LIMITS.membersMax,
    default: [],
    deprecated: true,
    reason:
      'It no longer limits who connects: every node with a certificate of the cluster does. `rollcall cluster invite` and `rollcall cluster remove` replace it.',
  },
  {
    key: 'heartbeat.sweep_interval_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.05,
    max: 3600,
    default: 60,
    deprecated: true,
    reason:
      'It has no effect: each entity has its own deadline, which heartbeat.inactive_threshold_seconds determines.',
  },
  {
    key: 'heartbeat.restart_grace_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0,
    max: 86_400,
    default: 90,
    deprecated: true,
    reason:
      'It has no effect: after a start, no entity becomes inactive for heartbeat.interval_seconds, and at least for 10 s.',
  },
] as const satisfies readonly Setting[]
