import type { Invocation } from '@rollcall/connection'
import { generateSeed, keyPairOf, writeKeyFile } from '@rollcall/identity/node'
import { LocalError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { keyFacts, keyView } from './identity.ts'

/** `rollcall keys new`: creates a key file. Overwrites an existing file only with --force. */
export const keysNew = (command: Command) => {
  command.description('create a key file').option('--force', 'overwrite an existing key file')
  return async ({ terminal, connection }: Invocation, options: { readonly force?: boolean }): Promise<undefined> => {
    const pair = keyPairOf(generateSeed())
    const path = connection.keyFile.path
    const written = await writeKeyFile(path, pair, { overwrite: options.force === true })
    if (!written.ok) throw new LocalError({ ...written, message: `${written.message}; pass --force to overwrite it` })
    terminal.changed(`created the key ${path}`)
    const view = keyView(pair, path)
    terminal.result({ json: view, quiet: [view.agent_id], human: keyFacts(view) })
  }
}
