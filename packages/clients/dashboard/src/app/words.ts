/** Turns the state of the registry into sentences. */
import type { AuditReport, Cluster, ClusterNode, Difference, Transition } from './api.ts'
import type { RegistryEvent } from './live.ts'

const SECOND = 1_000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

export const plural = (count: number, noun: string): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`

/** "12 min", "3 h", "2 days". */
export const duration = (ms: number): string => {
  if (ms < MINUTE) return `${Math.max(0, Math.round(ms / SECOND))} s`
  if (ms < HOUR) return `${Math.floor(ms / MINUTE)} min`
  return ms < DAY ? `${Math.floor(ms / HOUR)} h` : plural(Math.floor(ms / DAY), 'day')
}

export const ago = (time: string, nowMs: number): string => {
  const ms = nowMs - Date.parse(time)
  return ms < SECOND ? 'now' : `${duration(ms)} ago`
}

// Creating a formatter takes as long as formatting a thousand times.
const HOURS = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' })
const SECONDS = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' })
const DATE = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' })

/** "14:02", or with the date if it was another day. */
export const clockTime = (time: string, nowMs: number): string => {
  const date = new Date(time)
  const hours = HOURS.format(date)
  const isToday = date.toDateString() === new Date(nowMs).toDateString()
  return isToday ? hours : `${DATE.format(date)}, ${hours}`
}

/** "3 Mar". */
export const dateText = (ms: number): string => DATE.format(ms)

/** "14:02:31". */
export const preciseTime = (time: string): string => SECONDS.format(new Date(time))

/** Class that colors a state. */
export type Tone = 'alive' | 'silent' | 'gone' | 'stopped' | 'waiting'

/** Parts of a sentence. */
export type Phrase = { readonly text: string; readonly tone?: Tone }

export const JOINING = 'This node is joining its cluster.'

/** A new node has no data until it has synced with another one. Nodes with data can have other reasons not to be ready. */
const isNew = ({ ready, entities }: ClusterNode): boolean => !ready && entities.active + entities.inactive === 0

export const isJoining = ({ nodes }: Cluster): boolean => nodes.some((node) => node.self && isNew(node))

/** Nothing was heard from the node for 15 s. It may be restarting. */
export const isUnresponsive = ({ state }: ClusterNode): boolean => state !== 'alive'

export const isDead = ({ state }: ClusterNode): boolean => state === 'dead'

type Problem = Cluster['problems'][number]

/** Behind a load balancer, a node that has yet to be upgraded can answer, and it has no such list. */
export const problemsOf = ({ problems = [] }: Partial<Cluster>): readonly Problem[] => problems

/** Errors come first in the list. */
const worstAt = ({ node_id: id }: ClusterNode, cluster: Cluster): Problem | undefined =>
  problemsOf(cluster).find(({ nodes }) => nodes.includes(id))

/** Class that colors the dot of a node. */
export const nodeTone = (node: ClusterNode, cluster: Cluster): string => {
  const problem = worstAt(node, cluster)
  if (problem === undefined) return node.ready ? '' : 'waiting'
  if (problem.kind === 'node_syncing') return 'waiting'
  return problem.severity === 'error' ? 'gone' : 'silent'
}

/** Explains what the loss of a node means for its agents, and what to do. */
export const lossText = (node: ClusterNode): string => {
  const { attached_entities: agents } = node
  const advice = isDead(node)
    ? 'Start the node again, or remove it with “rollcall cluster remove”.'
    : 'The node may be restarting.'
  if (agents === null) return advice
  if (agents === 0) return `All agents that are alive are connected to other nodes. ${advice}`
  // Agents reconnect within seconds, but the other nodes announce that only once per renewal period.
  if (agents === 1)
    return `1 agent was last seen at it. It falls silent unless it reconnects to another node. ${advice}`
  return `${plural(agents, 'agent')} were last seen at it. They fall silent unless they reconnect to another node. ${advice}`
}

const allOf = ({ length }: Cluster['nodes']): string => (length === 2 ? 'Both nodes' : `All ${length} nodes`)

const NEEDS_ATTENTION = 'The cluster needs attention.'

/** Names the missing members, also those that are not in the list of nodes. */
const missingText = ({ missing, nodes }: Cluster): string => {
  const names = missing.map((id) => nodeName(nodes.find(({ node_id }) => node_id === id) ?? { name: '', node_id: id }))
  return `${names.join(', ')} ${names.length === 1 ? 'does' : 'do'} not answer.`
}

/** Sums up the errors of the cluster. Returns undefined if it has none. */
const troubleOf = (cluster: Cluster): Phrase | undefined => {
  if (cluster.healthy) return undefined
  if (cluster.missing.length > 0) return { text: missingText(cluster), tone: 'gone' }
  const isSyncing = problemsOf(cluster).every(({ kind, severity }) => kind === 'node_syncing' || severity !== 'error')
  return isSyncing && !cluster.converged
    ? { text: 'The nodes are catching up with each other.' }
    : { text: NEEDS_ATTENTION, tone: 'gone' }
}

/** Describes the health of the cluster above the list of its nodes. */
export const healthText = (cluster: Cluster): string => troubleOf(cluster)?.text ?? 'All nodes are in sync'

/** Says in a sentence whether the nodes agree. */
export const agreement = (cluster: Cluster): readonly Phrase[] => {
  const trouble = troubleOf(cluster)
  if (trouble !== undefined) return [trouble]
  const { length } = problemsOf(cluster)
  const agreed = { text: cluster.nodes.length === 1 ? 'One node.' : `${allOf(cluster.nodes)} agree.` }
  return length === 0 ? [agreed] : [agreed, { text: `The cluster has ${plural(length, 'warning')}.`, tone: 'silent' }]
}

/** Answers in one line whether the nodes have the same registrations. Edge nodes hold only the agents that are connected to them. */
export const comparisonTitle = (cluster: Cluster): string => {
  const { converged, missing } = cluster
  const nodes = cluster.nodes.filter(({ mode }) => mode === 'full')
  if (isJoining(cluster)) return JOINING
  const trouble = troubleOf(cluster)
  if (trouble === undefined)
    return nodes.length === 1 ? 'One node holds all agents.' : `${allOf(nodes)} have the same registrations.`
  const others = nodes.filter(({ node_id }) => !missing.includes(node_id))
  const doOthersAgree = missing.length > 0 && others.length > 1 && converged
  return doOthersAgree ? `${trouble.text} The others have the same registrations.` : trouble.text
}

export const nodeName = ({ name, node_id }: Pick<ClusterNode, 'name' | 'node_id'>): string =>
  name === '' ? `node …${node_id.slice(-6)}` : name

/**
 * Returns the name of an agent, or the end of its id if the name is not known. Beside other text, show it in a
 * `bdi` element: a name can contain characters that reverse the text after it.
 */
export const agentName = ({
  name = '',
  entity_id,
}: {
  readonly name?: string | undefined
  readonly entity_id: string
}) => (name === '' ? `agent …${entity_id.slice(-6)}` : name)

/** "in time", "12 s ahead". */
export const clockOffset = (ms: number): string =>
  Math.abs(ms) < SECOND ? 'in time' : `${(Math.abs(ms) / SECOND).toFixed(0)} s ${ms > 0 ? 'ahead' : 'behind'}`

/** Describes the state of a node beside its name. */
export const nodeState = (node: ClusterNode, cluster: Cluster): string => {
  if (node.state === 'dead') return 'lost'
  if (node.state === 'suspect') return 'not answering'
  if (!node.ready) return isNew(node) ? 'joining' : 'not ready'
  const problem = worstAt(node, cluster)
  if (problem !== undefined) return problem.kind.replace(/^nodes?_/, '').replaceAll('_', ' ')
  return node.mode === 'edge' ? 'edge node' : 'in sync'
}

export const nodeOf = (id: string | null, cluster: Cluster | undefined): string => {
  const node = cluster?.nodes.find((one) => one.node_id === id)
  return node === undefined ? 'another node' : nodeName(node)
}

/** Explains a transition: what happened, and why. */
export const explain = (transition: Transition, cluster: Cluster | undefined, nowMs: number): string => {
  const since = clockTime(transition.last_heartbeat, nowMs)
  switch (transition.type) {
    case 'inactive':
      if (transition.reason === 'goodbye')
        return `${GOODBYES[transition.goodbye_reason ?? ''] ?? 'Signed off'} at ${clockTime(transition.at, nowMs)}.`
      if (transition.reason === 'revoked') return UNROUTED
      if (transition.reason === 'lease_ended')
        return `No heartbeat since ${since}. It was connected to ${nodeOf(transition.home_node, cluster)}, which did not report.`
      return `No heartbeat since ${since}.`
    case 'active':
      return `Heartbeats arrive at ${nodeOf(transition.home_node, cluster)}.`
    case 'registered':
      return 'Registered.'
    case 'updated':
      return 'Updated by its owner.'
    default:
      return REMOVALS[transition.reason] ?? 'Deregistered by its owner.'
  }
}

export const UNROUTED = 'Its token was revoked, and an admin took it out of routing.'

const GOODBYES: Readonly<Record<string, string>> = { check_failed: 'Its check failed', exited: 'Its program exited' }

const REMOVALS: Readonly<Record<string, string>> = {
  expired: 'Removed because it did not run for too long.',
  revoked: 'Removed because its secret was rotated, or its service removed.',
  removed: 'Removed by the operator.',
  unused: 'Removed because it never sent a heartbeat.',
  from_future: 'Removed because it registered while the clock of this node was wrong.',
}

/** "The audit log is intact: 1,204 entries, confirmed by node-b." */
export const auditText = (report: AuditReport, cluster: Cluster): string => {
  if (report.result === 'broken') return `The audit log was changed: ${report.reason ?? 'a link does not match'}.`
  const entries = `${report.length.toLocaleString('en-US')} ${report.length === 1 ? 'entry' : 'entries'}`
  if (report.result === 'ok') {
    const nodes = report.witnesses.map((id) => nodeOf(id, cluster)).join(', ')
    return `The audit log is intact: ${entries}, confirmed by ${nodes}.`
  }
  return `The audit log has no gaps: ${entries}. No other node confirms the newest, so missing ones would go unnoticed.`
}

const REPLICA_WORDS = {
  active: 'Alive',
  inactive: 'Silent',
  registered: 'Registered',
  deregistered: 'Deregistered',
  missing: 'Missing',
} as const

/** Time of the newest version of an entity on any node. */
export const newestChange = ({ replicas }: Difference): string =>
  replicas.reduce((newest, { changed_at }) => (changed_at !== null && changed_at > newest ? changed_at : newest), '')

/** "Alive on node-a, node-b. Missing on node-c." */
export const differenceText = (difference: Difference, cluster: Cluster): string => {
  const newest = newestChange(difference)
  const nodesByState = new Map<string, string[]>()
  for (const { node_id, status, changed_at } of difference.replicas) {
    const isOlder = changed_at !== null && changed_at < newest
    const state = `${REPLICA_WORDS[status]}${isOlder ? ' with an older record' : ''}`
    nodesByState.set(state, [...(nodesByState.get(state) ?? []), nodeOf(node_id, cluster)])
  }
  const [[only] = []] = nodesByState
  if (nodesByState.size === 1) return `${only}, with different records of the same time.`
  return [...nodesByState].map(([state, nodes]) => `${state} on ${nodes.join(', ')}.`).join(' ')
}

/** Describes an event in a few words that follow the name. */
export const eventText = ({
  type,
  reason,
  goodbye_reason: goodbye,
  calls,
}: Pick<RegistryEvent, 'type' | 'reason' | 'goodbye_reason' | 'calls'>): string => {
  if (calls === 'failing') return 'is failing its calls'
  if (calls === 'readmitted') return 'gets calls again'
  if (calls === 'recovered') return 'has recovered from failing calls'
  if (goodbye === 'check_failed') return 'failed its check'
  if (goodbye === 'exited') return goodbye
  if (reason === 'expired') return reason
  if (reason === 'goodbye') return 'signed off'
  if (type === 'inactive' && reason === 'revoked') return 'was taken out of routing'
  if (type === 'deregistered' && reason !== 'owner') return 'was removed'
  return EVENT_WORDS[type] ?? type
}

const EVENT_WORDS: Readonly<Record<string, string>> = {
  registered: 'registered',
  updated: 'was updated',
  active: 'came alive',
  inactive: 'fell silent',
  deregistered: 'was deregistered',
  suspect: 'became suspect',
  recovered: 'is healthy again',
  tools_changed: 'changed its tools',
  service_created: 'was created as a service',
  service_updated: 'was updated as a service',
  service_removed: 'was removed as a service',
  developer_registered: 'registered as a team',
  developer_updated: 'updated the record of the team',
  developer_deregistered: 'was deregistered as a team',
  handle_claimed: 'claimed the team name',
  handle_lost: 'lost the team name to an older claim',
  handle_released: 'released the team name',
  name_registered: 'took the name',
  name_lost: 'lost the name to an older claim',
  name_released: 'released the name',
}
