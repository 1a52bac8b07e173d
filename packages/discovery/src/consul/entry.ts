/** Entities in the format of Consul. */

import type { EntityView } from '@rollcall/core'
import { type HeldCards, isoTime, protocolOf } from '@rollcall/gateway'
import { endpointOf } from '../instances/address.ts'
import { serviceNameOf, tagsOf } from '../instances/labels.ts'

export const DATACENTER = 'rollcall'

/** Returns an instance as in `/v1/health/service`. It contains no time that changes with every heartbeat. */
export const healthEntry = (entity: EntityView, cards: HeldCards) => {
  const { url, host: address = '', port = 0 } = endpointOf(entity) ?? {}
  const { version } = entity.record.profile
  return {
    Node: { Node: address, Address: address },
    Service: {
      ID: entity.id,
      Service: serviceNameOf(entity),
      Tags: tagsOf(entity),
      Address: address,
      Port: port,
      Meta: {
        url: url?.href ?? '',
        protocol: protocolOf(entity, cards),
        ...(version === undefined ? {} : { version }),
      },
    },
    Checks: [checkOf(entity)],
  }
}

const checkOf = ({ status, lastBeatMs }: EntityView) => {
  if (status === 'active') return { Status: 'passing', Output: 'sends heartbeats' }
  const since = lastBeatMs === undefined ? 'no heartbeat yet' : `no heartbeat since ${isoTime(lastBeatMs)}`
  return { Status: 'critical', Output: since }
}

/** Returns an instance as in `/v1/catalog/service`. */
export const catalogEntry = (entity: EntityView, cards: HeldCards) => {
  const { Node, Service } = healthEntry(entity, cards)
  return {
    ...Node,
    Datacenter: DATACENTER,
    ServiceID: Service.ID,
    ServiceName: Service.Service,
    ServiceTags: Service.Tags,
    ServiceAddress: Service.Address,
    ServicePort: Service.Port,
    ServiceMeta: Service.Meta,
  }
}
