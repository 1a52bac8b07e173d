/** Reads and creates files with an Ed25519 seed of 32 bytes: node keys and cluster keys. */
import { mkdir, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { decodeText, generateSeed, readInputFile, writeSecretFile } from '@rollcall/identity/node'

export const SEED_BYTES = 32
const OWNER_ONLY_FOLDER = 0o700
const OTHERS = 0o077

export interface SeedFile {
  readonly seed: Uint8Array
  /** This call created the file. */
  readonly isNew: boolean
  /** Other users can read the file. Some file systems cannot prevent this. Never true on Windows, whose modes say nothing about users. */
  readonly isExposed: boolean
}

/**
 * Reads the seed in `path`. Creates the directory and the file if they are missing. Concurrent processes get the same
 * seed. A crash leaves a complete file or none.
 */
export const loadSeedFile = async (path: string, seed: Uint8Array = generateSeed()): Promise<SeedFile> => {
  await mkdir(dirname(path), { recursive: true, mode: OWNER_ONLY_FOLDER })
  const isNew = (await readSeedFile(path)) === undefined && (await writeSecretFile(path, seed))
  const found = await readSeedFile(path)
  if (found === undefined) throw new Error(`${path} was deleted while it was read`)
  return { seed: found, isNew, isExposed: process.platform !== 'win32' && ((await stat(path)).mode & OTHERS) !== 0 }
}

/** Describes content of the wrong length, with the mistake that usually causes it. */
export const wrongLength = (content: Uint8Array): string => {
  const expected = `expected ${SEED_BYTES} bytes, got ${content.length}`
  if (/^\r?\n$/.test(Buffer.from(content.subarray(SEED_BYTES)).toString()))
    return `${expected}; a line end follows the key`
  const isText = content.length > SEED_BYTES && decodeText(content) !== undefined
  return isText ? `${expected}; the file is text, and a key is binary` : expected
}

/** Reads a file without checking its length. Returns undefined if it is missing. */
export const readSeedFile = async (path: string, mibMax?: number): Promise<Uint8Array | undefined> => {
  try {
    return new Uint8Array(readInputFile(path, mibMax))
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return undefined
    throw error
  }
}

const hasCode = (error: unknown, code: string): boolean =>
  error instanceof Error && 'code' in error && error.code === code
