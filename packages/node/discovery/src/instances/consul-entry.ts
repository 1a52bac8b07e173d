/** Entities in the format of Consul. */

import { type EntityView, healthIn } from '@rollcall/core'
import { isoTime } from '@rollcall/http'
import { type HeldCards, protocolOf } from '@rollcall/module'
import { endpointOf } from '../instances/address.ts'
import { tagsOf } from '../instances/labels.ts'

export const DATACENTER = 'rollcall'

export type CheckState = 'passing' | 'warning' | 'critical'

/** An entity as an instance of a service. */
export interface Shown {
  readonly entity: EntityView
  readonly service: string
  readonly state: CheckState
}

const WEIGHTS = { Passing: 1, Warning: 1 }

/** Returns a host as in `/v1/catalog/nodes`. */
export const nodeEntry = (host: string) => ({
  ID: '',
  Node: host,
  Address: host,
  Datacenter: DATACENTER,
  TaggedAddresses: {},
  Meta: {},
})

/** Returns an instance as in `/v1/health/service`. It contains no time that changes with every heartbeat. */
export const healthEntry = ({ entity, service, state }: Shown, cards: HeldCards) => {
  const { href = '', host = '', port = 0 } = endpointOf(entity) ?? {}
  const { version, labels } = entity.record.profile
  const tags = [...tagsOf(entity), ...traefikTagsOf(service)]
  return {
    Node: nodeEntry(host),
    Service: {
      ID: entity.id,
      Service: service,
      Kind: '',
      Tags: tags,
      Address: host,
      Port: port,
      Meta: {
        ...labels,
        url: href,
        protocol: protocolOf(entity, cards),
        ...(version === undefined ? {} : { version }),
      },
      Weights: WEIGHTS,
      EnableTagOverride: false,
    },
    Checks: [
      {
        Node: host,
        CheckID: `service:${entity.id}`,
        Name: `Service '${service}' check`,
        Status: state,
        Notes: '',
        Output: outputOf(entity),
        ServiceID: entity.id,
        ServiceName: service,
        ServiceTags: tags,
        Type: 'ttl',
      },
    ],
  }
}

/**
 * Traefik's provider for Consul turns `checkout.shop` into `checkout-shop`, and would mix its instances with those of
 * anyone who has that name. These tags give it a router and a service of its own.
 */
const traefikTagsOf = (service: string): readonly string[] => {
  if (!/\.|--/.test(service)) return []
  const key = service.replace('.', '_')
  return [`traefik.http.routers.${key}.service=${key}`, `traefik.http.services.${key}.loadbalancer.passhostheader=true`]
}

const outputOf = (entity: EntityView): string => {
  const { lastBeatMs } = entity
  const { is, cause } = healthIn(entity)
  if (entity.isFailing === true) return `failing: ${cause ?? 'its calls fail at another watcher'}`
  if (is === 'not_checked') return 'not checked'
  if (is === 'unknown') return `unknown: ${cause}`
  if (is === 'healthy') return 'sends heartbeats'
  if (is === 'suspect') return 'suspect: its connection is lost'
  return lastBeatMs === undefined ? 'no heartbeat yet' : `no heartbeat since ${isoTime(lastBeatMs)}`
}

/** Returns an instance as in `/v1/health/checks`. */
export const checkEntry = (shown: Shown, cards: HeldCards): object => healthEntry(shown, cards).Checks[0] ?? {}

/** Returns an instance as in `/v1/catalog/service`. */
export const catalogEntry = (shown: Shown, cards: HeldCards) => {
  const { Node, Service } = healthEntry(shown, cards)
  const { Meta, ...node } = Node
  return {
    ...node,
    NodeMeta: Meta,
    ServiceID: Service.ID,
    ServiceName: Service.Service,
    ServiceKind: Service.Kind,
    ServiceTags: Service.Tags,
    ServiceAddress: Service.Address,
    ServicePort: Service.Port,
    ServiceMeta: Service.Meta,
    ServiceWeights: Service.Weights,
    ServiceEnableTagOverride: Service.EnableTagOverride,
  }
}
