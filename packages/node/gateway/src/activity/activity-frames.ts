/** Converts registry events to frames of the activity socket, with Zynd's names and fields (zynd-wire.md §7). */
import type { RegistryEvent } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import type { NodeId } from '@rollcall/protocol'
import { registryId } from '../views/entity-view.ts'

export interface ActivityFrame {
  readonly type: string
  /** RFC 3339. */
  readonly timestamp: string
  readonly data: Readonly<Record<string, unknown>>
}

const TYPES = {
  registered: 'entity_registered',
  updated: 'entity_updated',
  active: 'entity_became_active',
  inactive: 'entity_became_inactive',
  deregistered: 'entity_deregistered',
  developer_registered: 'developer_registered',
  developer_updated: 'developer_updated',
  developer_deregistered: 'developer_deregistered',
  service_created: 'service_created',
  service_updated: 'service_updated',
  service_removed: 'service_removed',
  suspect: 'entity_became_suspect',
  recovered: 'entity_recovered',
  handle_claimed: 'handle_claimed',
  handle_lost: 'handle_lost',
  handle_released: 'handle_released',
  name_registered: 'name_registered',
  name_lost: 'name_lost',
  name_released: 'name_released',
  tools_changed: 'tools_changed',
  gap: 'gap',
} as const satisfies Record<RegistryEvent['type'], string>

/** Returns the frame of the event, followed by the frame of the gossip message that carried it. */
export const framesOf = (event: RegistryEvent, self: NodeId): readonly ActivityFrame[] => {
  const timestamp = isoTime(event.atMs)
  const frame = { type: TYPES[event.type], timestamp, data: transitionData(event) }
  const frames = isFirstSeen(event) ? [{ ...frame, type: TYPES.registered }, frame] : [frame]
  const { isOwn } = event
  if (event.entityId === undefined || isOwn === undefined) return frames
  const data = {
    entity_id: event.entityId,
    name: event.name,
    action: event.type,
    home_registry: registryId(event.homeNode ?? self),
    // The number of hops is not recorded, but it is at least one.
    hop_count: isOwn ? 0 : 1,
    direction: isOwn ? 'outgoing' : 'incoming',
  }
  return [...frames, { type: isOwn ? 'gossip_outgoing' : 'gossip_incoming', timestamp, data }]
}

/**
 * Returns true for the first event of an entity that registered on another node. SDKs send a heartbeat within
 * milliseconds of the registration, so both arrive as one event. Clients expect two frames.
 */
const isFirstSeen = (event: RegistryEvent): boolean => event.type === 'active' && event.from !== 'inactive'

const transitionData = (event: RegistryEvent): ActivityFrame['data'] => ({
  entity_id: event.entityId,
  service_id: event.serviceId,
  name: event.name,
  category: event.category,
  status: event.to,
  reason: event.reason,
  ...(event.developerId === undefined ? {} : claimData(event)),
})

/** Returns the fields that Zynd's handle and name events have in common. */
const claimData = ({ developerId, handle, fqan, type }: RegistryEvent) => ({
  developer_id: developerId,
  handle,
  fqan,
  action: type,
})
