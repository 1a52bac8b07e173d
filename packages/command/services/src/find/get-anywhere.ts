import { type Entity, type RollcallClient, RollcallError } from '@rollcall/client'
import type { EntityId } from '@rollcall/protocol'
import { CommandError, EXIT } from '@rollcall/terminal'

/** Fetches an entity from the registry or its links. @throws CommandError `unreachable` if a link that may have it gave no answer. */
export const getAnywhere = async (client: RollcallClient, id: EntityId, signal?: AbortSignal): Promise<Entity> => {
  try {
    return await client.get(id, { ...(signal && { signal }), federated: true })
  } catch (error) {
    if (!(error instanceof RollcallError) || error.details?.unanswered === undefined) throw error
    throw new CommandError({
      code: 'unreachable',
      exit: EXIT.unreachable,
      message: `${error.message}; see \`rollcall links\``,
    })
  }
}
