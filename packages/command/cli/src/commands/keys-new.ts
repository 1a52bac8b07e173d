import { generateSeed, keyPairOf, writeKeyFile } from '@rollcall/identity/node'
import type { Command } from 'commander'
import { keyFacts, keyView } from '../credentials/identity.ts'
import type { Context } from '../program/context.ts'
import { LocalError } from '../program/failure.ts'

/** `rollcall keys new`: creates a key file. Overwrites an existing file only with --force. */
export const keysNew = (command: Command) => {
  command.description('create a key file').option('--force', 'overwrite an existing key file')
  return async (context: Context, options: { readonly force?: boolean }): Promise<undefined> => {
    const pair = keyPairOf(generateSeed())
    const path = context.keyPath
    const written = await writeKeyFile(path, pair, { overwrite: options.force === true })
    if (!written.ok) throw new LocalError({ ...written, message: `${written.message}; pass --force to overwrite it` })
    context.changed(`created the key ${path}`)
    const view = keyView(pair, path)
    context.result({ json: view, quiet: [view.agent_id], human: keyFacts(view) })
  }
}
