import type { Entity, EntityFields } from '@rollcall/client'
import { type Invocation, signerInUse } from '@rollcall/connection'
import { nativeSigner } from '@rollcall/identity/node'
import { isJsonObject } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { ENTITY_OR_OWN, findEntityToChange } from '../find/find-entity.ts'
import { signsFor } from './identity.ts'
import { type FieldOptions, profileFields, withFieldOptions, withLabels } from './profile-options.ts'

/** `rollcall update`: changes fields of an entity, signed with the key of the entity or of its developer. */
export const update = (command: Command) => {
  withFieldOptions(
    command.description('change the given fields of a registered entity').argument('[entity]', ENTITY_OR_OWN),
  )
  return async (
    { terminal, connection }: Invocation,
    text: string | undefined,
    options: FieldOptions,
  ): Promise<undefined> => {
    const fields = profileFields(options)
    const names = Object.keys(fields)
    if (names.length === 0)
      throw new UsageError('nothing to change: pass --summary, --url or another option of `rollcall update --help`.')
    const signer =
      text === undefined ? nativeSigner((await connection.keyFile.read()).seed) : await signerInUse(connection)
    const id = await findEntityToChange(terminal, connection, text)
    const client = connection.client(signer)
    const changed =
      (options.protocol ?? options.label) === undefined ? fields : withOthers(await client.get(id), fields, options)
    const entity = await terminal.progress(
      'updating',
      terminal.change(`updated ${id}`, client.update(id, changed, { by: signsFor(signer, id) })),
    )
    terminal.result({ json: entity, quiet: [id], human: [`updated ${names.join(', ')} of ${entity.name ?? id}`] })
  }
}

/** Keeps the other labels, and the capabilities other than the protocol, such as skills. */
const withOthers = (entity: Entity, fields: EntityFields, { protocol, label }: FieldOptions): EntityFields => {
  const [current, given] = [entity.capability_summary, fields.capability_summary]
  const keepsCapabilities = protocol !== undefined && isJsonObject(current) && isJsonObject(given)
  return {
    ...fields,
    ...(keepsCapabilities ? { capability_summary: { ...current, ...given } } : {}),
    ...(label === undefined ? {} : { labels: withLabels(entity.labels ?? {}, label) }),
  }
}
