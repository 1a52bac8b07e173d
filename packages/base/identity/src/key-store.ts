/** Reads and writes key files on disk. */
import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { fail, ok, type Result } from '@rollcall/protocol'
import { readTextFile } from './input-file.ts'
import { formatKeyFile, type KeyPair, parseKeyFile } from './key-file.ts'
import { giveToOwnerOf, makeUserFolder, writeUserFile } from './user-file.ts'
import { writeSecretFile } from './whole-file.ts'

/**
 * Reads a key pair from a file. Fails with `not_found` if the file does not exist, otherwise like `parseKeyFile`.
 * Rejects on other file system errors.
 */
export const readKeyFile = async (path: string): Promise<Result<KeyPair>> => {
  // The usual advice to save it as UTF-8 would destroy such a key.
  if (statSync(path, { throwIfNoEntry: false })?.size === RAW_KEY_BYTES)
    return fail('malformed', `${path} is the key of a cluster or a node; commands take its folder as --data`)
  const text = textOf(path)
  if (text === undefined) return fail('not_found', `key file ${path} does not exist`)
  const pair = parseKeyFile(text)
  return pair.ok ? pair : fail(pair.code, `${path}: ${pair.message}`)
}

/**
 * Writes a key file with mode 0600 and creates missing folders. Fails with `forbidden` if the file exists and
 * `overwrite` is not set, because a lost key cannot be recovered. Rejects on other file system errors.
 */
export const writeKeyFile = async (
  path: string,
  pair: KeyPair,
  options: { readonly overwrite?: boolean } = {},
): Promise<Result<undefined>> => {
  makeUserFolder(dirname(path))
  if (options.overwrite) writeUserFile(path, formatKeyFile(pair), { isSecret: true })
  else if (await writeSecretFile(path, formatKeyFile(pair))) giveToOwnerOf(dirname(path), path)
  else return fail('forbidden', `key file ${path} already exists and was not overwritten`)
  return ok(undefined)
}

const RAW_KEY_BYTES = 32

const textOf = (path: string): string | undefined => {
  try {
    return readTextFile(path)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

const codeOf = (error: unknown): unknown => (error instanceof Error && 'code' in error ? error.code : undefined)
