import type { Invocation } from '@rollcall/connection'
import { developerInUse } from '@rollcall/connection'
import { foldHandle } from '@rollcall/protocol'
import type { Command } from 'commander'

/** `rollcall handle release`: releases a handle and all full names under it. */
export const handleRelease = (command: Command) => {
  command
    .description('release a handle of the current developer key')
    .argument('<handle>', 'handle to release', foldHandle)
  return async ({ terminal, connection }: Invocation, handle: string): Promise<undefined> => {
    const developer = await developerInUse(connection)
    const answer = await terminal.change(`released the handle ${handle}`, developer.releaseHandle(handle))
    terminal.result({ json: answer, quiet: [handle], human: [`released ${handle}`] })
  }
}
