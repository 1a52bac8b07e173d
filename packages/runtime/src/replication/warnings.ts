/** Finds conditions of the cluster that no node can repair, and that its operator must know of. */
import {
  type ClockReadings,
  type ClusterWarning,
  clockOffsetMs,
  isRefused,
  nodeName,
  type RegistryState,
  type SearchModel,
} from '@rollcall/core'
import type { NodeId } from '@rollcall/protocol'
import type { RuntimeSettings } from '../settings.ts'
import { accessWarnings } from './access-warnings.ts'
import { sharedSettings } from './report-exchange.ts'

interface Node {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly now: ClockReadings
  readonly searchModel: SearchModel | undefined
}

export const warningsOf = (node: Node): readonly ClusterWarning[] =>
  [
    duplicateNodes,
    otherSettings,
    otherClocks,
    otherAccess,
    refusedNodes,
    waitingHandovers,
    localData,
    searchModels,
  ].flatMap((find) => find(node))

const named = ({ state, settings }: Node, id: NodeId): string =>
  id === state.self ? settings.name : nodeName(id, state.members.get(id))

const seconds = (ms: number): number => Math.round(ms) / 1_000

/** A process does not hear its twin, so it learns of it from its peers (C8). */
const duplicateNodes = (node: Node): ClusterWarning[] => {
  const { members } = node.state
  const reported = members.reporting().flatMap(({ report }) => report.duplicates)
  return [...new Set([...members.duplicates(node.now.monotonicMs), ...reported])].map((id) => ({
    kind: 'duplicate_node',
    nodes: [id],
    text: `two processes use the key of ${named(node, id)}, as after copying a data directory; stop the copy and invite it with an empty directory (this warning ends two minutes later)`,
  }))
}

const otherSettings = (node: Node): ClusterWarning[] => {
  const own = new Map(sharedSettings(node.settings))
  return node.state.members.reporting().flatMap(({ id, report }) => {
    const differences = [...new Map(report.settings)].flatMap(([name, ms]) => {
      const ownMs = own.get(name) ?? ms
      return ms === ownMs
        ? []
        : [`${name} is ${seconds(ms)} on ${named(node, id)} and ${seconds(ownMs)} on ${node.settings.name}`]
    })
    if (differences.length === 0) return []
    return [
      { kind: 'settings_differ', nodes: [id], text: `${differences.join(', ')}; use the same values on all nodes` },
    ]
  })
}

/** Two nodes cannot tell whose clock is wrong, so both keep serving (C6) and both warn. */
const otherClocks = (node: Node): ClusterWarning[] => {
  const { state, now } = node
  return [...state.members.all()].flatMap((member) => {
    const offsetMs = clockOffsetMs(member, now) ?? 0
    if (Math.abs(offsetMs) <= state.settings.skewMs || state.members.state(member, now.monotonicMs) !== 'alive')
      return []
    const offset = `${Math.round(Math.abs(offsetMs) / 1_000)} s ${offsetMs > 0 ? 'ahead of' : 'behind'}`
    const text = `the clock of ${named(node, member.id)} is ${offset} that of ${node.settings.name}; synchronize the clocks, for example with NTP`
    return [{ kind: 'clock_differs', nodes: [member.id], text }]
  })
}

const otherAccess = (node: Node): readonly ClusterWarning[] => accessWarnings(node.state, (id) => named(node, id))

const refusedNodes = (node: Node): ClusterWarning[] =>
  [...node.state.members.all()].flatMap((member) => {
    if (!isRefused(node.state, member.id)) return []
    const version = member.status === undefined ? 'its version' : `its version ${member.status.version}`
    const text = `${named(node, member.id)} is refused: ${version} is too old for this cluster; upgrade it, or remove it if it is gone`
    return [{ kind: 'node_refused', nodes: [member.id], text }]
  })

const waitingHandovers = (node: Node): ClusterWarning[] => {
  const nodes = [...node.state.members.all()].flatMap(({ id, hasOldKey }) => (hasOldKey ? id : []))
  const names = nodes.map((id) => named(node, id)).join(', ')
  const text = `the cluster key was replaced, and the old one may still count at ${names}; restart each with the same handover file as this node, or remove it`
  return nodes.length === 0 ? [] : [{ kind: 'handover_waiting', nodes, text }]
}

const localData = ({ state, settings }: Node): ClusterWarning[] => {
  const { self, inherited, dormant } = state
  const warnings: ClusterWarning[] = []
  if (inherited.size > 0) {
    const text = `${inherited.size} instances or teams on ${settings.name} have data of an earlier release that other nodes do not receive; \`rollcall node check\` lists them`
    warnings.push({ kind: 'inherited_data', nodes: [self], text })
  }
  if (dormant.total.count >= (settings.dormantMax ?? Number.POSITIVE_INFINITY)) {
    const text = `${settings.name} deletes its oldest records of removals, so a node with very old data could bring removed instances back; raise limits.dormant_tombstones`
    warnings.push({ kind: 'dormant_limit', nodes: [self], text })
  }
  return warnings
}

/** Edge nodes pass searches on, and so need no model. */
const searchModels = (node: Node): ClusterWarning[] => {
  const { state, settings, searchModel } = node
  const { fingerprint = '', problem } = searchModel ?? {}
  const own: ClusterWarning[] =
    problem === undefined
      ? []
      : [{ kind: 'model_unused', nodes: [state.self], text: `search.model on ${settings.name}: ${problem}` }]
  if (state.isEdge() || (searchModel !== undefined && fingerprint === '')) return own
  const shown = (model: string): string => (model === '' ? 'no model' : `the model ${model}`)
  const others = state.members.reporting().filter(({ id, report }) => report.model !== fingerprint && !state.isEdge(id))
  return [
    ...own,
    ...others.map(
      ({ id, report }): ClusterWarning => ({
        kind: 'models_differ',
        nodes: [id],
        text: `${named(node, id)} searches tools with ${shown(report.model)} and ${settings.name} with ${shown(fingerprint)}, so their results differ; give all nodes the same search.model, and check that each has loaded it`,
      }),
    ),
  ]
}
