/** The catalog of a scripted registry. It has no declared services, and knows bare names by the rules of the core. */
import { ImpliedServices, impliedIdOf } from '@rollcall/core'
import { fail } from '@rollcall/protocol'

/** Views by their ids. */
export class KnownViews extends Map {
  readonly implied = new ImpliedServices()

  set(id, view) {
    if (this.has(id)) this.implied.remove(this.get(id).record)
    this.implied.add(view.record)
    return super.set(id, view)
  }

  delete(id) {
    if (this.has(id)) this.implied.remove(this.get(id).record)
    return super.delete(id)
  }
}

/** @param names views by `handle/name`. */
export const scriptedCatalog = (known, names = new Map()) => {
  const serviceOf = (view) => view && { id: impliedIdOf(view.record), name: view.record.name }
  return {
    get: () => undefined,
    of: (id) => serviceOf(known.get(id)),
    isAlone: (id) =>
      [...known.values()].filter(({ record }) => impliedIdOf(record) === serviceOf(known.get(id))?.id).length < 2,
    find: () => fail('service_not_found', 'no such service'),
    resolve: (asked) => {
      const bound = names.get(typeof asked === 'string' ? asked : `${asked.handle}/${asked.name}`)
      return { services: bound ? [serviceOf(bound)] : [], bound, entities: () => (bound ? [bound] : []) }
    },
    holderOf: (label) => known.implied.holderOf(label),
    declared: () => ({ services: [], total: 0 }),
    entities: (id) => [...known.values()].filter(({ record }) => impliedIdOf(record) === id),
    instances: () => [],
    health: () => undefined,
    isContested: async () => false,
    list: async () => ({ services: [], total: 0, counts: {} }),
    watchers: () => [],
    watcher: () => undefined,
    subscribe: () => () => undefined,
  }
}
