/** Handles of developers and names of entities under them (N1, N3). */
import type { DeveloperId, EntityId, Operation, Result } from '@rollcall/protocol'
import type { DeveloperView } from './developers.ts'
import type { EntityView, RequestContext } from './entities.ts'

export interface Names {
  /**
   * Binds a name to an entity or releases it. The developer whose proof the entity carries signs the operation. Fails with
   * `forbidden` for an entity of another developer, `developer_not_found` if nobody holds the handle, and
   * `conflict_duplicate_name` (with `holder`) if another entity holds the name. Binding the same name again changes nothing.
   */
  apply(id: EntityId, operation: Operation, context: RequestContext): Promise<Result<EntityView>>
  /** Returns the developer that holds a handle. */
  holderOf(handle: string): DeveloperView | undefined
  handleOf(developer: DeveloperId): string | undefined
  /** Returns a page of the entities that hold a name under a developer, in ascending order of name, from the first after `after`. */
  under(
    developer: DeveloperId,
    page: { readonly after: string; readonly offset: number; readonly limit: number },
  ): readonly EntityView[]
}
