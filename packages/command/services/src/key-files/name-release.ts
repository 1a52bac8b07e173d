import type { Invocation } from '@rollcall/connection'
import { developerInUse, fullName } from '@rollcall/connection'
import type { Fqan } from '@rollcall/protocol'
import type { Command } from 'commander'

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
