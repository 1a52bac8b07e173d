/**
 * The operator's word that a node may serve old data without the other nodes (S4e). It is a file, because a node that waits has locked
 * its store and accepts no token.
 */
import { existsSync, rmSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

export const TRUST_FILE = 'trust-data'

export const trustData = (dataDir: string): Promise<void> => writeFile(join(dataDir, TRUST_FILE), '')

/** Returns true once for each `trustData`, so that a later copy of the directory is not trusted too. */
export const takeTrust = (dataDir: string): boolean => {
  const path = join(dataDir, TRUST_FILE)
  if (!existsSync(path)) return false
  rmSync(path)
  return true
}
