import type { Command } from 'commander'
import { keyFacts, keyView } from '../credentials/identity.ts'
import type { Context } from '../program/context.ts'

/** `rollcall keys show`: prints the public key and the ids derived from it. */
export const keysShow = (command: Command) => {
  command.description('show the public key and the ids derived from it')
  return async (context: Context): Promise<undefined> => {
    const path = context.keyPath
    const view = keyView(await context.key(path), path)
    context.result({ json: view, quiet: [view.agent_id], human: keyFacts(view) })
  }
}
