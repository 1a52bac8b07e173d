/** Entities on which the nodes differ, with their state on each node. */
import { useState } from 'preact/hooks'
import { type Cluster, type Comparison, useApi } from './api.ts'
import type { Live } from './live.ts'
import { Problem, Section } from './parts.tsx'
import { agentPath, Link } from './router.tsx'
import { agentName, ago, differenceText, newestChange, nodeName, preciseTime } from './words.ts'

export const Differences = ({ live, cluster, nowMs }: { live: Live; cluster: Cluster; nowMs: number }) => {
  const [hadSome, setHadSome] = useState(false)
  const digests = cluster.nodes.map(({ digest, state }) => `${digest} ${state}`).join()
  // Compares again when something changed, and while there are differences whenever the nodes report.
  const { value, error } = useApi<Comparison>(
    '/v1/cluster/differences',
    hadSome ? cluster : `${live.version} ${digests}`,
  )
  const hasSome = (value?.differences.length ?? 0) > 0
  if (hasSome !== hadSome) setHadSome(hasSome)
  if (value === undefined)
    return error === undefined ? <p class="quiet">Comparing the nodes…</p> : <Problem error={error} />
  return (
    <Section title="Where they differ" note={`compared at ${preciseTime(value.compared_at)}`}>
      {hasSome ? <Rows comparison={value} cluster={cluster} nowMs={nowMs} /> : <p>{sameText(value, cluster)}</p>}
      <p class="quiet">
        {value.complete ? '' : 'More agents differ than are listed here. '}
        Compared are the records of all agents, and the status of the 50 agents whose status changed last. Nodes repair
        differences by themselves.
      </p>
    </Section>
  )
}

/** Says which nodes have no differences. Nodes that do not answer may have some. */
const sameText = ({ node_ids }: Comparison, { nodes }: Cluster): string => {
  const absent = nodes.filter((node) => !node_ids.includes(node.node_id)).map(nodeName)
  if (absent.length === 0) return 'Every agent is the same on all nodes.'
  const rest = `${absent.join(', ')} ${absent.length === 1 ? 'was' : 'were'} not compared.`
  return node_ids.length < 2 ? rest : `Every agent is the same on ${node_ids.length} nodes. ${rest}`
}

const Rows = ({ comparison, cluster, nowMs }: { comparison: Comparison; cluster: Cluster; nowMs: number }) => (
  <div class="rows">
    {comparison.differences.map((difference) => (
      <Link key={difference.entity_id} class="row" href={agentPath(difference.entity_id)}>
        <div>
          <div class="name">
            <b>{agentName(difference)}</b>
          </div>
          <p>{differenceText(difference, cluster)}</p>
        </div>
        <div class="when num">changed {ago(newestChange(difference), nowMs)}</div>
      </Link>
    ))}
  </div>
)
