/** Reads the other files of an editor, which can turn off servers and tools. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { JsonObject } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { objectIn, type Reading } from '../found.ts'
import { parseJson, parseToml, textOf } from '../syntax.ts'

/** Returns the content, which is empty for a file that does not exist, or else why the file cannot be read. */
export const settingsAt = (path: string, reading: Reading): JsonObject | string => {
  reading.consulted.add(path)
  try {
    const text = existsSync(path) ? textOf(path) : ''
    return text.trim() === '' ? {} : objectIn((path.endsWith('.toml') ? parseToml : parseJson)(text, path))
  } catch (error) {
    if (error instanceof UsageError) return error.message
    throw error
  }
}

/** Returns a folder that cannot be listed in the place of its files, so that `settingsAt` reports it. */
export const tomlFilesIn = (folder: string, reading: Reading): readonly string[] => {
  reading.consulted.add(folder)
  try {
    return readdirSync(folder).flatMap((name) => (name.endsWith('.toml') ? join(folder, name) : []))
  } catch {
    return existsSync(folder) ? [folder] : []
  }
}
