import { createReadStream, existsSync, statSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { BackupError } from './backup-error.ts'
import { type BackupHeader, type BackupPart, decodeBackup } from './format.ts'

export interface BackupSummary {
  readonly nodeId: string
  readonly madeAt: string
  readonly hasKey: boolean
  /** Rows of the store. */
  readonly rows: number
  readonly bytes: number
}

/** Verifies a whole backup and summarizes its content. @throws BackupError `not_found`, `damaged`, `too_new`. */
export const inspectBackup = async (file: string): Promise<BackupSummary> => {
  let header: BackupHeader | undefined
  let hasKey = false
  let rows = 0
  for await (const part of partsOf(file)) {
    if (part.kind === 'header') header = part.header
    else if (part.kind === 'key') hasKey = true
    else rows++
  }
  if (header === undefined) throw new BackupError('damaged', 'damaged backup: no header')
  const { nodeId, madeAt } = header
  return { nodeId, madeAt, hasKey, rows, bytes: (await stat(file)).size }
}

/** Decodes a backup file. @throws BackupError `not_found`; the generator throws `damaged` and `too_new`. */
export const partsOf = (file: string): AsyncGenerator<BackupPart> => {
  if (!existsSync(file) || statSync(file).isDirectory()) throw new BackupError('not_found', `no such file: ${file}`)
  return decodeBackup(createReadStream(file))
}
