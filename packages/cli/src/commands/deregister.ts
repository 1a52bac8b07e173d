import { nativeSigner } from '@rollcall/identity/node'
import type { Command } from 'commander'
import { signerInUse } from '../credentials/developer.ts'
import { signsFor } from '../credentials/identity.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { ENTITY_OR_OWN, findEntityToChange } from '../remote/find-entity.ts'

/** `rollcall deregister`: deregisters an entity, signed with the key of the entity or of its developer. */
export const deregister = (command: Command) => {
  command
    .description('deregister an entity')
    .argument('[entity]', ENTITY_OR_OWN)
    .option('--watcher [name]', 'deregister all instances of a stopped watcher with this key (default: its saved name)')
  return async (
    context: Context,
    text: string | undefined,
    { watcher }: { readonly watcher?: string | true },
  ): Promise<undefined> => {
    if (watcher !== undefined) {
      if (text !== undefined) throw new UsageError('pass either an entity or --watcher.')
      await (await import('../fleet/retire.ts')).retireWatcher(context, watcher)
      return
    }
    const signer = text === undefined ? nativeSigner((await context.key()).seed) : await signerInUse(context)
    const id = await findEntityToChange(context, text)
    const client = context.client(signer)
    await context.change(`deregistered ${id}`, client.deregister(id, { by: signsFor(signer, id) }))
    context.result({ json: { entity_id: id, status: 'deregistered' }, quiet: [id], human: [`deregistered ${id}`] })
  }
}
