import { foldHandle } from '@rollcall/protocol'
import type { Command } from 'commander'
import { developerInUse } from '../credentials/developer.ts'
import type { Context } from '../program/context.ts'

/** `rollcall handle release`: releases a handle and all full names under it. */
export const handleRelease = (command: Command) => {
  command
    .description('release a handle of the current developer key')
    .argument('<handle>', 'handle to release', foldHandle)
  return async (context: Context, handle: string): Promise<undefined> => {
    const developer = await developerInUse(context)
    const answer = await context.change(`released the handle ${handle}`, developer.releaseHandle(handle))
    context.result({ json: answer, quiet: [handle], human: [`released ${handle}`] })
  }
}
