/** The `relay.*` settings. Their limits hold for calls of tools and for calls of exposed agents together. */
import { type ConfigOf, FORMATS, type NodeConfig, type Setting } from '@rollcall/settings'

const GIB = 1024 ** 3
const calls = { kind: 'integer', unit: 'calls', min: 1, max: 1_000_000 } as const
const callRate = { kind: 'integer', unit: 'calls per minute', min: 0, max: 100_000_000 } as const
const byteRate = { kind: 'integer', unit: 'bytes per minute', min: 0, max: 1024 * GIB } as const

export const CALL_SETTINGS = [
  {
    key: 'relay.listen',
    kind: 'text',
    format: FORMATS.optional_host_port,
    default: '',
    reason:
      'Address on which callers reach exposed agents. It uses the certificate of the API, if there is one. Empty: this node has no exposed agents. Calls of tools do not need it.',
  },
  {
    key: 'relay.public_url',
    kind: 'text',
    format: FORMATS.optional_url,
    default: '',
    reason:
      'Origin under which callers reach the relay, best that of a load balancer for all nodes. It must differ from that of the API. Empty: the address in relay.listen, with the host of the API for 0.0.0.0.',
  },
  {
    key: 'relay.domain',
    kind: 'text',
    format: FORMATS.optional_name_host,
    default: '',
    reason:
      'Domain below which each agent gets a host name, with the scheme and port of relay.public_url. It needs a wildcard in DNS. Empty: agents get paths.',
  },
  {
    key: 'relay.tunnels',
    kind: 'integer',
    unit: 'tunnels',
    min: 1,
    max: 100_000,
    default: 10_000,
    reason: 'Maximum tunnels of agents that end at this node. Further agents try another node.',
  },
  {
    ...calls,
    key: 'relay.open_calls',
    default: 4_096,
    reason: 'Maximum open calls on this node. A call whose reader has stalled holds up to 0.5 MiB.',
  },
  {
    key: 'relay.call_bytes',
    kind: 'integer',
    unit: 'bytes',
    min: 1024,
    max: 1024 * GIB,
    default: GIB,
    reason: 'Maximum bytes of a request, and of an answer. Longer ones are cut, including streams and WebSockets.',
  },
  {
    key: 'relay.idle_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.1,
    max: 86_400,
    default: 300,
    reason: 'Time after which a call is cut if no byte has moved. Streams that last longer need comments or pings.',
  },
  {
    ...calls,
    key: 'relay.caller_open_calls',
    default: 1_024,
    reason: 'Maximum open calls of one token, or of one address without a token, on this node.',
  },
  {
    ...callRate,
    key: 'relay.caller_calls_per_minute',
    default: 30_000,
    reason: 'Calls that one caller may start on this node. 0 means no limit.',
  },
  {
    ...byteRate,
    key: 'relay.caller_bytes_per_minute',
    default: 4 * GIB,
    reason:
      'Bytes that one caller may send and receive on this node. Beyond it, its calls slow down. 0 means no limit.',
  },
  {
    ...calls,
    key: 'relay.agent_open_calls',
    default: 2_048,
    reason: 'Maximum open calls of one agent whose tunnel ends at this node, from all nodes together.',
  },
  {
    ...callRate,
    key: 'relay.agent_calls_per_minute',
    default: 60_000,
    reason: 'Calls that one agent may receive. 0 means no limit.',
  },
  {
    ...byteRate,
    key: 'relay.agent_bytes_per_minute',
    default: 8 * GIB,
    reason: 'Bytes that one agent may send and receive. Beyond it, its calls slow down. 0 means no limit.',
  },
  {
    key: 'log.calls',
    kind: 'flag',
    default: false,
    reason:
      'Also writes each call of a tool as a line of the level info, so that a collector has it when this node is lost.',
  },
  {
    key: 'metrics.service_names',
    kind: 'flag',
    default: false,
    reason:
      'Shows the names of called services in the metrics even if access.read is token. People who may read only metrics then see these names.',
  },
] as const satisfies readonly Setting[]

export const callProblems = ({
  relay: { publicUrl },
  http,
}: NodeConfig & ConfigOf<typeof CALL_SETTINGS>): readonly string[] => {
  if (publicUrl === '') return []
  const { origin } = new URL(publicUrl)
  if (origin !== publicUrl) return [`invalid relay.public_url = ${publicUrl}: must be an origin, without a path.`]
  return http.publicUrl !== '' && new URL(http.publicUrl).origin === origin
    ? [
        `invalid relay.public_url = ${publicUrl}: must differ from http.public_url, otherwise pages of agents run beside the dashboard.`,
      ]
    : []
}
