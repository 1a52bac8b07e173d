/** `rollcall name`: binds and releases full names. */
import { developerInUse, fullName, type Invocation } from '@rollcall/connection'
import { type Fqan, foldText } from '@rollcall/protocol'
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

/** `rollcall name release`: releases a full name. The entity stays registered. */
export const nameRelease = (command: Command) => {
  command.description('release a full name').argument('<fqan>', 'handle/name, or registry/handle/name', fullName)
  return async ({ terminal, connection }: Invocation, fqan: Fqan): Promise<undefined> => {
    const developer = await developerInUse(connection)
    const answer = await terminal.change(`released the name ${fqan.handle}/${fqan.name}`, developer.releaseName(fqan))
    const text = String(answer.fqan)
    terminal.result({ json: answer, quiet: [text], human: [`released ${text}`] })
  }
}
