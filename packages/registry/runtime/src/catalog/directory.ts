/**
 * Looks up developers, handles and names. The results depend on replicated state alone, so nodes with equal state give
 * equal answers (N1–N3).
 */
import {
  type DeveloperView,
  type EntityState,
  type EntityView,
  fullNameKey,
  handleKey,
  nameKey,
  type RegistryState,
} from '@rollcall/core'
import {
  type Binding,
  compareText,
  type DeveloperId,
  developerIn,
  type EntityId,
  type EntityRecord,
  type Entry,
  type Failure,
  fail,
  formatFqan,
  isDeveloperId,
  NO_PROFILE,
  nameProblem,
  ok,
  ownerOf,
  type Result,
  recordIn,
} from '@rollcall/protocol'

/** Name fields of an entity view. */
type NameView = Pick<EntityView, 'developerHandle' | 'fqan' | 'nameProblem'>

export class Directory {
  readonly #state: RegistryState
  readonly #registryHost: string

  constructor(state: RegistryState, registryHost: string) {
    this.#state = state
    this.#registryHost = registryHost
  }

  /** Returns a registered developer, or one known only by the proof of a live entity (N2). */
  developer(id: DeveloperId, entry: Entry | undefined = this.#state.entities.get(id)?.entry): Result<DeveloperView> {
    const owned = this.#state.owned.entities(id)
    const developer = developerIn(entry)
    if (developer !== undefined) {
      const { publicKey, profile, registeredAtMs: sinceMs, updatedAtMs } = developer
      const claims = this.#handles(id, developer.handle?.text)
      return ok({ id, publicKey, record: developer, profile, ...claims, entities: owned.size, sinceMs, updatedAtMs })
    }
    if (entry !== undefined) return fail('developer_not_found', `${id} was deregistered`)
    const [first] = owned
    const profile = first && recordIn(this.#state.entities.get(first)?.entry)?.profile
    const publicKey = profile && ownerOf(profile)?.publicKey
    const sinceMs = this.#oldestRegistrationMs(owned)
    if (publicKey === undefined || sinceMs === undefined) {
      return fail('developer_not_found', `${id} is not registered, and no live entity has a proof signed by it`)
    }
    const claims = { handle: undefined, handleConflict: undefined }
    return ok({
      id,
      publicKey,
      record: undefined,
      profile: NO_PROFILE,
      ...claims,
      entities: owned.size,
      sinceMs,
      updatedAtMs: sinceMs,
    })
  }

  holderOfHandle(handle: string): DeveloperView | undefined {
    const id = this.#state.claims.holder(handleKey(handle))
    const view = id === undefined || !isDeveloperId(id) ? undefined : this.developer(id)
    return view?.ok === true ? view.value : undefined
  }

  /**
   * Replaces the handle in a filter with the id of its holder. Returns undefined if it has no holder or `developerId`
   * differs.
   */
  resolveHandle<T extends { readonly developerHandle?: string; readonly developerId?: string }>(
    filter: T,
  ): T | undefined {
    if (filter.developerHandle === undefined) return filter
    const holder = this.holderOfHandle(filter.developerHandle)?.id
    const isOther = filter.developerId !== undefined && filter.developerId !== holder
    // Search documents contain no handles: otherwise each would change whenever a handle changes its holder.
    return holder === undefined || isOther ? undefined : { ...filter, developerHandle: undefined, developerId: holder }
  }

  /** Returns the handle that a developer holds. */
  handleOf(id: DeveloperId): string | undefined {
    const developer = developerIn(this.#state.entities.get(id)?.entry)
    return this.#handles(id, developer?.handle?.text).handle
  }

  /** Returns the live entity or the service that holds a name under the holder of a handle. */
  resolve({ handle, name }: { readonly handle: string; readonly name: string }): EntityState | undefined {
    const developer = this.#state.claims.holder(handleKey(handle))
    if (developer === undefined || !isDeveloperId(developer)) return undefined
    const id = this.#state.claims.holder(fullNameKey(developer, name))
    return id === undefined ? undefined : this.#state.entities.get(id)
  }

  /** Returns the names held under a developer with their entities, in ascending order of name. */
  named(developer: DeveloperId): readonly { readonly id: EntityId; readonly name: string }[] {
    const named: { readonly id: EntityId; readonly name: string }[] = []
    for (const id of this.#state.owned.entities(developer)) {
      const record = recordIn(this.#state.entities.get(id)?.entry)
      for (const { name } of record?.bindings ?? []) {
        if (this.#state.claims.holder(fullNameKey(developer, name)) === id) named.push({ id, name })
      }
    }
    return named.sort((a, b) => compareText(a.name, b.name))
  }

  /**
   * Returns the full name of an entity, or the reason why it has none. Of several names it is `asked`, or the latest one. The
   * name in its profile must also be unique under its developer.
   */
  nameOf(record: EntityRecord, asked?: string): NameView {
    const { profile, id, developerId: developer } = record
    if (developer === undefined) {
      const asks = profile.entityName !== undefined
      const why = fail('validation_failed', 'entity_name requires a developer proof, and the record has none')
      return { developerHandle: undefined, fqan: undefined, nameProblem: asks ? why : undefined }
    }
    if (record.service !== undefined) {
      const handle = this.handleOf(developer)
      return {
        developerHandle: handle,
        fqan: handle && this.fqan({ handle, name: record.name }),
        nameProblem: undefined,
      }
    }
    const view = this.#fullNameOf(record, developer, asked)
    const holder = this.#state.claims.holder(nameKey(developer, profile.name))
    if (view.nameProblem !== undefined || holder === undefined || holder === id) return view
    return { ...view, nameProblem: heldBy(profile.name, holder) }
  }

  #fullNameOf({ profile, bindings, id }: EntityRecord, developer: DeveloperId, asked: string | undefined): NameView {
    const developerHandle = this.handleOf(developer)
    const isShown = ({ name }: Binding): boolean =>
      asked === undefined ? this.#state.claims.holder(fullNameKey(developer, name)) === id : name === asked
    const binding = bindings.findLast(isShown) ?? bindings.at(-1)
    if (binding === undefined) {
      return { developerHandle, fqan: undefined, nameProblem: invalidName(profile.entityName) }
    }
    const holder = this.#state.claims.holder(fullNameKey(developer, binding.name))
    if (holder !== undefined && holder !== id) {
      return { developerHandle, fqan: undefined, nameProblem: heldBy(binding.name, holder) }
    }
    if (developerHandle === undefined) {
      const why = fail('not_found', `the developer holds no handle, so ${binding.name} has no full name yet`)
      return { developerHandle, fqan: undefined, nameProblem: why }
    }
    const fqan = this.fqan({ handle: developerHandle, name: binding.name })
    return { developerHandle, fqan, nameProblem: undefined }
  }

  /** Formats a full name with the registry host of this cluster. */
  fqan(of: { readonly handle: string; readonly name: string }): string {
    return formatFqan({ host: this.#registryHost, ...of })
  }

  #handles(id: DeveloperId, claimed: string | undefined): Pick<DeveloperView, 'handle' | 'handleConflict'> {
    const holder = claimed === undefined ? undefined : this.#state.claims.holder(handleKey(claimed))
    if (claimed === undefined || holder === undefined || !isDeveloperId(holder)) {
      return { handle: undefined, handleConflict: undefined }
    }
    return holder === id
      ? { handle: claimed, handleConflict: undefined }
      : { handle: undefined, handleConflict: { handle: claimed, holder } }
  }

  #oldestRegistrationMs(ids: ReadonlySet<EntityId>): number | undefined {
    const times = [...ids].flatMap((id) => recordIn(this.#state.entities.get(id)?.entry)?.registeredAtMs ?? [])
    return times.length === 0 ? undefined : times.reduce((a, b) => Math.min(a, b))
  }
}

const heldBy = (name: string, holder: EntityId): Failure =>
  fail('conflict_duplicate_name', `the name ${JSON.stringify(name)} is held by ${holder}`, { holder })

/** Returns why a requested name is invalid; undefined if it is valid or was released. */
const invalidName = (name: string | undefined): Failure | undefined => {
  const why = name === undefined ? undefined : nameProblem(name)
  return why === undefined ? undefined : fail('validation_failed', `entity_name ${JSON.stringify(name)}: ${why}`)
}
