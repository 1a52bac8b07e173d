import type { EntityFields, RollcallClient } from '@rollcall/client'
import { nativeSigner } from '@rollcall/identity/node'
import { type EntityId, isJsonObject } from '@rollcall/protocol'
import type { Command } from 'commander'
import { type FieldOptions, profileFields, withFieldOptions } from '../agent/profile-options.ts'
import { signsFor } from '../credentials/identity.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { ENTITY_OR_OWN, findEntity } from '../remote/find-entity.ts'

/** `rollcall update`: changes fields of an entity, signed with the key of the entity or of its developer. */
export const update = (command: Command) => {
  withFieldOptions(
    command.description('change the given fields of a registered entity').argument('[entity]', ENTITY_OR_OWN),
  )
  return async (context: Context, text: string | undefined, options: FieldOptions): Promise<undefined> => {
    const fields = profileFields(options)
    const names = Object.keys(fields)
    if (names.length === 0)
      throw new UsageError('nothing to change: pass --summary, --url or another option of `rollcall update --help`.')
    const pair = await context.key()
    const id = await findEntity(context, text)
    const client = context.client(nativeSigner(pair.seed))
    const changed = options.protocol === undefined ? fields : await withOtherCapabilities(client, id, fields)
    const entity = await context.progress('updating', client.update(id, changed, { by: signsFor(pair, id) }))
    context.result({ json: entity, quiet: [id], human: [`updated ${names.join(', ')} of ${entity.name ?? id}`] })
  }
}

/** The protocol is one of the capabilities. Keeps the others, such as skills. */
const withOtherCapabilities = async (
  client: RollcallClient,
  id: EntityId,
  fields: EntityFields,
): Promise<EntityFields> => {
  const { capability_summary: current } = await client.get(id)
  const { capability_summary: given } = fields
  if (!isJsonObject(current) || !isJsonObject(given)) return fields
  return { ...fields, capability_summary: { ...current, ...given } }
}
