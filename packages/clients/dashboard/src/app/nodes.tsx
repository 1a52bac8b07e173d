/** The nodes of the cluster side by side: do they have the same data? Below them are the watchers. */
import type { Cluster, ClusterNode } from './api.ts'
import { Differences } from './differences.tsx'
import { useLive } from './live.ts'
import { isAdmin } from './login.tsx'
import { Audit, Operator } from './operator.tsx'
import { useNow } from './parts.tsx'
import { Pending } from './pending.tsx'
import { Policy } from './policy.tsx'
import { Problems } from './problems.tsx'
import { Watchers } from './watchers.tsx'
import {
  ago,
  clockOffset,
  comparisonTitle,
  isJoining,
  isUnresponsive,
  lossText,
  nodeName,
  nodeState,
  nodeTone,
} from './words.ts'

export const Nodes = () => {
  const live = useLive()
  const { cluster } = live
  const nowMs = useNow()
  if (cluster === undefined) return <Pending live={live} />
  const { nodes, lag_seconds: lagSeconds } = cluster
  return (
    <main class="single">
      <h1 aria-live="polite">{comparisonTitle(cluster)}</h1>
      <div>
        <Problems cluster={cluster} nowMs={nowMs} />
        <ul class="reasons">
          {nodes.filter(isUnresponsive).map((node) => (
            <li key={node.node_id}>
              {nodeName(node)} was last heard {ago(node.last_seen, nowMs)}. {lossText(node)}
            </li>
          ))}
        </ul>
        <div class="scroll">
          <table>
            <thead>
              <tr>
                {['Node', ...COLUMNS.map(([name]) => name)].map((name) => (
                  <th key={name} scope="col">
                    {name}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {nodes.map((node) => (
                <tr key={node.node_id} class={nodeTone(node, cluster)}>
                  <th scope="row">
                    <span class="dot" /> <Name node={node} />
                  </th>
                  {COLUMNS.map(([name, textOf]) => (
                    <td key={name} class="num" data-label={name}>
                      {textOf(node, cluster, nowMs)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
        <p class="quiet">
          “Connected” counts the agents that send their heartbeats to a node. “Content” is a digest of the registrations
          that a node holds. It leaves out rules, tokens and the policy, and also health. The reachable nodes lag by at
          most {lagSeconds.toFixed(1)} s.
        </p>
        {isJoining(cluster) ? null : <Watchers cluster={cluster} nowMs={nowMs} />}
        {nodes.length === 1 ? null : <Differences live={live} cluster={cluster} nowMs={nowMs} />}
        {isAdmin() && !isJoining(cluster) && nodes.some(({ self, mode }) => self && mode === 'full') ? (
          <Policy cluster={cluster} nowMs={nowMs} />
        ) : null}
        <Audit cluster={cluster} />
        <Operator cluster={cluster} />
      </div>
    </main>
  )
}

/** Links to this page on another node, which shows what that node sees. */
const Name = ({ node }: { node: ClusterNode }) => {
  const name = nodeName(node)
  const hasPage = !node.self && !isUnresponsive(node) && /^https?:/.test(node.url)
  return hasPage ? <a href={`${node.url}/nodes`}>{name}</a> : <span>{name}</span>
}

const count = (value: number | null): string => value?.toLocaleString('en-US') ?? ''

/** Leaves out what a node reported before it was lost. */
const current =
  (textOf: (node: ClusterNode) => string) =>
  (node: ClusterNode): string =>
    isUnresponsive(node) ? '' : textOf(node)

const COLUMNS: readonly (readonly [string, (node: ClusterNode, cluster: Cluster, nowMs: number) => string])[] = [
  ['State', nodeState],
  ['Running', current(({ entities }) => count(entities.active))],
  ['Not running', current(({ entities }) => count(entities.inactive))],
  ['Connected', ({ attached_entities }) => count(attached_entities)],
  ['Content', current(({ digest }) => digest.slice(0, 8))],
  ['Last heard', ({ self, last_seen }, _, nowMs) => (self ? 'this node' : ago(last_seen, nowMs))],
  ['Round trip', ({ round_trip_ms }) => (round_trip_ms === null ? '' : `${Math.ceil(round_trip_ms)} ms`)],
  ['Clock', current(({ self, clock_offset_ms }) => (self ? '' : clockOffset(clock_offset_ms)))],
  ['Version', ({ version }) => version],
]
