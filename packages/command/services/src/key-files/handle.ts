/** `rollcall handle`: claims and releases the handle of a developer. */
import { developerInUse, type Invocation } from '@rollcall/connection'
import { foldHandle } from '@rollcall/protocol'
import type { Command } from 'commander'

/**
 * `rollcall handle claim`: claims a handle. If two developers claim the same handle, the older claim wins on every
 * node.
 */
export const handleClaim = (command: Command) => {
  command
    .description('claim a handle for the current developer key')
    .argument('<handle>', 'handle of a-z, 0-9 and -', foldHandle)
  return async ({ terminal, connection }: Invocation, handle: string): Promise<undefined> => {
    const developer = await developerInUse(connection)
    const answer = await terminal.change(`claimed the handle ${handle}`, developer.claimHandle(handle))
    terminal.result({ json: answer, quiet: [handle], human: [`${developer.id} holds ${handle}`] })
  }
}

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
