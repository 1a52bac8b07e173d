/** Finds what a mute is for. Whatever can alert can be muted: a service, a watcher or a node. */
import { type CatalogService, type Registry, titleOf } from '@rollcall/core'
import { cutText, foldText, ok, parseEntityId, parseServiceId, type Result } from '@rollcall/protocol'

export interface Mutable {
  readonly id: string
  readonly name: string
  /** Of a service, or of a watcher that serves one team alone. */
  readonly service?: Pick<CatalogService, 'name' | 'developerId'>
}

/** The id of an entity stands for its service. A service has a name before a watcher, and a watcher before a node. */
export const findMutable = async (registry: Registry, text: string): Promise<Result<Mutable>> => {
  const { catalog, services, cluster } = registry
  const [serviceId, entityId] = [parseServiceId(text), parseEntityId(text)]
  if (serviceId !== undefined && catalog.get(serviceId) === undefined) {
    const located = await services.locate(serviceId)
    if (!located.ok) return located
  }
  const found = catalog.find((entityId && catalog.of(entityId)?.id) ?? text)
  if (found.ok) return ok({ id: found.value.id, name: titleOf(found.value), service: found.value })
  if (found.code === 'ambiguous') return found
  const watchers = catalog
    .watchers()
    .filter(({ isPresent, services }) => isPresent || services > 0)
    .sort((a, b) => Number(a.isPresent) - Number(b.isPresent))
  const other = [...watchers.map(({ entity: { id }, name }) => ({ id, name })), ...cluster.view().nodes].find(
    ({ id, name }) => id === text || foldText(name) === foldText(text),
  )
  return other === undefined
    ? found
    : ok({ id: other.id, name: cutText(other.name, 200), ...ownerOf(registry, other.id) })
}

export const ownerOf = ({ catalog, vitals }: Registry, id: string): Pick<Mutable, 'service'> => {
  const [serviceId, entityId] = [parseServiceId(id), parseEntityId(id)]
  const service = serviceId && catalog.get(serviceId)
  if (service !== undefined) return { service }
  const watcher = entityId && catalog.watcher(entityId)
  if (watcher === undefined) return {}
  const { developerId } = watcher.entity.record
  const teams = [...vitals.entriesOf(watcher.entity.id)].map((entry) => vitals.entity(entry)?.record.developerId)
  return teams.every((team) => team === developerId) ? { service: { name: watcher.name, developerId } } : {}
}
