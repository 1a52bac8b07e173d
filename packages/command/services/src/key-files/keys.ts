/** `rollcall keys`: creates and shows key files. */
import type { Invocation } from '@rollcall/connection'
import { deriveEntitySeed } from '@rollcall/identity'
import { generateSeed, keyPairOf, writeKeyFile } from '@rollcall/identity/node'
import { count, LocalError, UsageError } from '@rollcall/terminal'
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

/** `rollcall keys show`: prints the public key and the ids derived from it. */
export const keysShow = (command: Command) => {
  command.description('show the public key and the ids derived from it')
  return async ({ terminal, connection }: Invocation): Promise<undefined> => {
    const path = connection.keyFile.path
    const view = keyView(await connection.keyFile.read(path), path)
    terminal.result({ json: view, quiet: [view.agent_id], human: keyFacts(view) })
  }
}

interface DeriveOptions {
  readonly index: number
  readonly out?: string
  readonly force?: boolean
}

const INDEX_MAX = 0xffffffff

/** `rollcall keys derive`: derives an entity key from the developer key. The same index always yields the same key. */
export const keysDerive = (command: Command) => {
  command
    .description('derive an entity key from the current developer key')
    .option('--index <n>', 'derivation index of the entity', count, 0)
    .option('--out <file>', 'write the entity key to a file')
    .option('--force', 'overwrite an existing file')
  return async ({ terminal, connection }: Invocation, options: DeriveOptions): Promise<undefined> => {
    if (options.index > INDEX_MAX) throw new UsageError(`--index must be at most ${INDEX_MAX}.`)
    const developer = await connection.keyFile.read()
    const pair = keyPairOf(deriveEntitySeed(developer.seed, options.index), {
      developerPublicKey: developer.publicKey,
      entityIndex: options.index,
    })
    const out = options.out === undefined ? undefined : terminal.path(options.out, '--out')
    if (out !== undefined) {
      const written = await writeKeyFile(out, pair, { overwrite: options.force === true })
      if (!written.ok) throw new LocalError(written)
      terminal.changed(`saved the key ${out}`)
    }
    const view = keyView(pair, out)
    terminal.result({ json: view, quiet: [view.agent_id], human: keyFacts(view) })
    if (options.out === undefined) terminal.note('the key was not saved; pass --out FILE to save it')
  }
}
