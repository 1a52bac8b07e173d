/** Environment of the command, and files in the home directory of the user. */
import { homedir } from 'node:os'
import { readTextFile } from '@rollcall/identity/node'
import { isJsonObject, type JsonObject, jsonProblem } from '@rollcall/protocol'
import type { Environment } from '@rollcall/watcher/input'
import { UsageError } from './failure.ts'

export type { Environment }

/** Home directory. HOME takes precedence, so that tests and services can set it. */
export const homeOf = (environment: Environment): string => environment.HOME || homedir()

const REMEDY = 'correct it, remove it or pass --registry'

/** Returns undefined if the file does not exist. @throws UsageError if it is not a JSON object. */
export const readJsonFile = (path: string, remedy: string = REMEDY): JsonObject | undefined => {
  let file: unknown
  try {
    const text = readTextFile(path)
    const problem = jsonProblem(text)
    if (problem !== undefined) throw new Error(problem)
    file = JSON.parse(text)
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined
    throw new UsageError(`cannot read ${path}: ${error instanceof Error ? error.message : String(error)}; ${remedy}.`)
  }
  if (!isJsonObject(file)) throw new UsageError(`${path} is not a JSON object; ${remedy}.`)
  return file
}
