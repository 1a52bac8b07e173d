/** What the finders of problems read: the cluster as this node sees it at one moment. */
import {
  type Clock,
  type ClockReadings,
  type Member,
  type Mesh,
  nodeName,
  type RegistryState,
  type SearchModel,
} from '@rollcall/core'
import { compareText, type NodeId, type Report } from '@rollcall/protocol'
import type { RuntimeSettings } from '../settings.ts'

export interface SightInit {
  readonly state: RegistryState
  readonly settings: RuntimeSettings
  readonly mesh: Mesh
  readonly clock: Clock
}

export interface Sight extends SightInit {
  readonly now: ClockReadings
  readonly searchModel: SearchModel | undefined
  /** The other members whose status arrives. */
  readonly alive: ReadonlySet<NodeId>
  /** The connected members with their reports. That of any other member may be outdated. */
  readonly reporting: readonly (Member & { readonly report: Report })[]
  readonly nameOf: (id: NodeId) => string
  /** Returns "a, b and c", in the same order at all nodes. */
  readonly namesOf: (ids: readonly NodeId[]) => string
}

export const AND: Intl.ListFormat = new Intl.ListFormat('en-GB')

export const sightOf = ({ state, settings, mesh, clock }: SightInit, searchModel: SearchModel | undefined): Sight => {
  const { members, self } = state
  const now = { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() }
  const connected = new Set(mesh.connectedPeers())
  // A node that has announced its stop is gone with its connection, although its last status is fresh.
  const alive = [...members.all()].filter(
    (member) => members.state(member, now.monotonicMs) === 'alive' && (!member.isLeaving || connected.has(member.id)),
  )
  const nameOf = (id: NodeId): string => (id === self ? settings.name : nodeName(id, members.get(id)))
  return {
    state,
    settings,
    mesh,
    clock,
    now,
    searchModel,
    alive: new Set(alive.map(({ id }) => id)),
    reporting: members.reporting().filter(({ id }) => connected.has(id)),
    nameOf,
    namesOf: (ids) => AND.format(ids.map(nameOf).sort(compareText)),
  }
}

/** Excludes removed nodes, whose addresses may still be configured. */
export const addressProblems = ({ state, mesh }: SightInit): Mesh['problems'] =>
  mesh.problems.filter(({ peer }) => peer === undefined || !isRemoved(state, peer))

export const isRemoved = ({ decisions, members }: RegistryState, node: NodeId): boolean =>
  decisions.voids(node, 0) && members.get(node) === undefined
