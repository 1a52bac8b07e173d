/** Key and developer proof with which `register` and `run` act for an entity. */
import { resolve } from 'node:path'
import type { Connection } from '@rollcall/connection'
import { generateSeed, type KeyPair, keyPairOf, readKeyFile, writeKeyFile } from '@rollcall/identity/node'
import type { DeveloperProof } from '@rollcall/protocol'
import { LocalError, type Terminal } from '@rollcall/terminal'
import { proofFor } from './identity.ts'
import { type ProfileOptions, profileFields } from './profile-options.ts'

/**
 * Reads the key of the entity. Creates a missing one if the options name a new entity. Otherwise the user means an
 * existing entity, and the path is wrong. Call it after all other checks, so that a rejected command line leaves no key.
 */
export const entityKey = async (
  terminal: Terminal,
  connection: Connection,
  options: ProfileOptions,
): Promise<{ readonly pair: KeyPair; readonly developerProof: DeveloperProof | undefined }> => {
  const stored = await readKeyFile(connection.keyFile.path)
  if (!stored.ok && stored.code === 'not_found') {
    if (!profileFields(options).name) {
      const remedy = 'pass --key FILE for a registered instance, or --name and --url to register one with a new key'
      throw new LocalError({ ...stored, message: `${stored.message}; ${remedy}` })
    }
    await createKey(terminal, connection, options)
  }
  const pair = stored.ok ? stored.value : await connection.keyFile.read()
  return { pair, developerProof: await proofFor(connection, pair, options) }
}

/** Reads the key of a watcher, and creates a missing one. */
export const watcherKey = async (terminal: Terminal, connection: Connection): Promise<KeyPair> => {
  const stored = await readKeyFile(connection.keyFile.path)
  if (!stored.ok && stored.code === 'not_found')
    await createKey(terminal, connection, {}, connection.keyFile.path, 'watcher')
  return connection.keyFile.read()
}

/** Leaves the file unchanged if another process creates it first. */
export const createKey = async (
  terminal: Terminal,
  connection: Connection,
  options: ProfileOptions,
  file = connection.keyFile.path,
  holder: 'instance' | 'watcher' = 'instance',
): Promise<void> => {
  const pair = keyPairOf(generateSeed())
  // Rejects a wrong --developer-key before anything is written.
  if ((options.developerKey ?? options.index) !== undefined) await proofFor(connection, pair, options)
  const path = resolve(file)
  const written = await writeKeyFile(file, pair).catch((cause: Error) => {
    throw new Error(`cannot create the key file ${path}: ${cause.message}`, { cause })
  })
  // Also with --quiet and --json: after a mistyped path, this line is the only sign of a second identity.
  if (written.ok)
    terminal.printError(`created a new key in ${path}; keep this file, it is the identity of the ${holder}`)
}
