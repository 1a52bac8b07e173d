import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

/**
 * Reads the table by which search finds agents by meaning. This file lies directly in `src`, at the same depth as the bundle of
 * the published package, so that one relative path holds in both.
 */
export const readWordVectors = async (): Promise<Uint8Array> =>
  promisify(gunzip)(await readFile(new URL('../assets/word-vectors.bin.gz', import.meta.url)))
