/** Finds what must be equal at all nodes, and is not. Each node compares all values alike, so all use the same words. */
import { clockOffsetMs, type ProblemFinding } from '@rollcall/core'
import { compareText, type NodeId } from '@rollcall/protocol'
import { sharedSettings } from '../replication/report-exchange.ts'
import type { Sight } from './sight.ts'

/** The nodes that have one value. */
export interface Camp<T> {
  readonly value: T
  readonly nodes: readonly NodeId[]
}

/** Groups the nodes by their values, the largest group first. */
const campsOf = <T extends string | number>(values: readonly (readonly [NodeId, T])[]): readonly Camp<T>[] =>
  [...Map.groupBy(values, ([, value]) => value)]
    .map(([value, pairs]) => ({ value, nodes: pairs.map(([id]) => id) }))
    .sort((one, other) => other.nodes.length - one.nodes.length || compareText(`${one.value}`, `${other.value}`))

/** Returns the nodes outside the largest group, or all if there is no largest one. */
export const outsidersOf = (camps: readonly Pick<Camp<unknown>, 'nodes'>[]): readonly NodeId[] => {
  const sorted = camps.toSorted((one, other) => other.nodes.length - one.nodes.length)
  const isTie = sorted[0]?.nodes.length === sorted[1]?.nodes.length
  return [...new Set(sorted.slice(isTie ? 0 : 1).flatMap(({ nodes }) => nodes))]
}

/** Returns the groups for each setting of this node that has several values. A node that lacks a setting does not count. */
export const differingSettings = (
  { state, reporting }: Sight,
  own: readonly (readonly [string, number])[],
  item: 'settings' | 'access',
): readonly { readonly key: string; readonly camps: readonly Camp<number>[] }[] =>
  own.flatMap(([key, value]) => {
    const ofOthers = reporting.flatMap(({ id, report }) => {
      const found = report[item].find(([name]) => name === key)
      return found === undefined ? [] : [[id, found[1]] as const]
    })
    const camps = campsOf([[state.self, value], ...ofOthers])
    return camps.length > 1 ? { key, camps } : []
  })

export const otherSettings = (sight: Sight): readonly ProblemFinding[] =>
  differingSettings(sight, sharedSettings(sight.settings), 'settings').map(({ key, camps }) => ({
    kind: 'settings_differ',
    nodes: outsidersOf(camps),
    subject: key,
    detail: `${key} is ${camps.map(({ value, nodes }) => `${value / 1_000} on ${sight.namesOf(nodes)}`).join(', and ')}`,
  }))

/** Two nodes cannot tell whose clock is wrong, so both keep serving (C6), and the problem is about both. */
export const otherClocks = ({ state, now, alive, namesOf }: Sight): readonly ProblemFinding[] => {
  const offsets = new Map([[state.self, 0]])
  for (const member of state.members.all()) {
    const offsetMs = clockOffsetMs(member, now)
    if (offsetMs !== undefined && alive.has(member.id)) offsets.set(member.id, offsetMs)
  }
  const earliestMs = Math.min(...offsets.values())
  const latestMs = Math.max(...offsets.values())
  const { skewMs } = state.settings
  const ahead = [...offsets].flatMap(([id, ms]) => (ms - earliestMs > skewMs ? id : []))
  const behind = [...offsets].flatMap(([id, ms]) => (latestMs - ms > skewMs ? id : []))
  if (ahead.length === 0) return []
  const seconds = Math.round((latestMs - earliestMs) / 1_000)
  const detail =
    ahead.length <= behind.length
      ? `${namesOf(ahead)} is ${seconds} s ahead of that of ${namesOf(behind)}`
      : `${namesOf(behind)} is ${seconds} s behind that of ${namesOf(ahead)}`
  return [{ kind: 'clock_differs', nodes: outsidersOf([{ nodes: ahead }, { nodes: behind }]), subject: '', detail }]
}

/** Edge nodes pass searches on, and so need no model. */
export const otherModels = ({ state, searchModel, reporting, namesOf }: Sight): readonly ProblemFinding[] => {
  const models = [
    [state.self, searchModel?.fingerprint ?? ''] as const,
    ...reporting.map(({ id, report }) => [id, report.model] as const),
  ]
  const camps = campsOf(models.filter(([id]) => !state.isEdge(id)))
  if (camps.length < 2) return []
  const uses = camps.map(({ value, nodes }) => `${value ? `the model ${value}` : 'no model'} on ${namesOf(nodes)}`)
  return [{ kind: 'models_differ', nodes: outsidersOf(camps), subject: '', detail: uses.join(', and ') }]
}
