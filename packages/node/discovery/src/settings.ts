import { type ConfigOf, FORMATS, type NodeConfig, type Setting } from '@rollcall/settings'

export const DISCOVERY_SETTINGS = [
  {
    key: 'dns.listen',
    kind: 'text',
    format: FORMATS.optional_host_port,
    default: '',
    reason:
      'Listen address of a DNS server (UDP and TCP) for the names of active entities. The zone is node.registry_host, with .internal added if it has no dot. Empty: no DNS server.',
  },
] as const satisfies readonly Setting[]

export const discoveryProblems = ({
  node,
  dns,
}: NodeConfig & ConfigOf<typeof DISCOVERY_SETTINGS>): readonly string[] =>
  node.mode === 'edge' && dns.listen !== ''
    ? [`invalid dns.listen = ${dns.listen}: must be empty on an edge node, which does not hold all entities.`]
    : []
