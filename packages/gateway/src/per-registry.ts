import type { Registry } from '@rollcall/core'

/** Keeps one cache or index for each view of the registry, so that no principal gets what another one has read. */
export const perRegistry = <T>(create: (registry: Registry) => T): ((registry: Registry) => T) => {
  const created = new WeakMap<Registry, T>()
  return (registry) => {
    const known = created.get(registry)
    if (known !== undefined) return known
    const value = create(registry)
    created.set(registry, value)
    return value
  }
}
