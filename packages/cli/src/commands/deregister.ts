import { nativeSigner } from '@rollcall/identity/node'
import type { Command } from 'commander'
import { signsFor } from '../credentials/identity.ts'
import type { Context } from '../program/context.ts'
import { ENTITY_OR_OWN, findEntity } from '../remote/find-entity.ts'

/** `rollcall deregister`: deregisters an entity, signed with the key of the entity or of its developer. */
export const deregister = (command: Command) => {
  command.description('deregister an entity').argument('[entity]', ENTITY_OR_OWN)
  return async (context: Context, text: string | undefined): Promise<undefined> => {
    const pair = await context.key()
    const id = await findEntity(context, text)
    const client = context.client(nativeSigner(pair.seed))
    await context.progress('deregistering', client.deregister(id, { by: signsFor(pair, id) }))
    context.result({ json: { entity_id: id, status: 'deregistered' }, quiet: [id], human: [`deregistered ${id}`] })
  }
}
