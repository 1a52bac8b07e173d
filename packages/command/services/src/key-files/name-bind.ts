import type { Invocation } from '@rollcall/connection'
import { developerInUse } from '@rollcall/connection'
import { foldText } from '@rollcall/protocol'
import type { Command } from 'commander'
import { ENTITY, findEntityToChange } from '../find/find-entity.ts'

/**
 * `rollcall name bind`: binds a full name to an entity. The signing developer must hold a handle and have proven the
 * entity.
 */
export const nameBind = (command: Command) => {
  command
    .description('bind a full name to an entity of the current developer key')
    .argument('<entity>', ENTITY)
    .argument('<name>', 'name under the handle, of a-z, 0-9 and -', foldText)
    .option('--version-label <text>', 'version label of the name', '')
  return async (
    { terminal, connection }: Invocation,
    text: string,
    name: string,
    options: { readonly versionLabel: string },
  ): Promise<undefined> => {
    const developer = await developerInUse(connection)
    const id = await findEntityToChange(terminal, connection, text)
    const binding = { entityId: id, name, version: options.versionLabel }
    const answer = await terminal.change(`bound the name ${name} to ${id}`, developer.bindName(binding))
    const fqan = String(answer.fqan)
    terminal.result({ json: answer, quiet: [fqan], human: [`bound ${fqan} to ${id}`] })
  }
}
