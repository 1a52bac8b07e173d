/** Reads the contexts that `docker context create` and `docker context use` write. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { readTextFile } from '@rollcall/identity/node'
import { type JsonObject, jsonProblem } from '@rollcall/protocol'
import type { Environment } from '../../input.ts'
import { objectIn } from '../keys.ts'

export interface Context {
  readonly name: string
  readonly host: string
  readonly skipsVerification: boolean
  /** May not exist. */
  readonly certificateFolder: string
}

export const configFolder = (environment: Environment): string =>
  environment.DOCKER_CONFIG || join(environment.HOME || homedir(), '.docker')

/** Returns undefined for the context `default`, which stands for the variables. @throws Error that names the cause. */
export const currentContext = (environment: Environment): Context | undefined => {
  const folder = configFolder(environment)
  const name = String(environment.DOCKER_CONTEXT || objectAt(join(folder, 'config.json')).currentContext || 'default')
  if (name === 'default') return undefined
  const id = createHash('sha256').update(name).digest('hex')
  const { Endpoints: endpoints } = objectAt(join(folder, 'contexts', 'meta', id, 'meta.json'))
  const { Host: host, SkipTLSVerify: skips } = objectIn(objectIn(endpoints).docker)
  if (typeof host !== 'string') throw new Error(`${folder} has no context ${name}`)
  const certificateFolder = join(folder, 'contexts', 'tls', id, 'docker')
  return { name, host, skipsVerification: skips === true, certificateFolder }
}

const objectAt = (path: string): JsonObject => {
  const text = (existsSync(path) && readTextFile(path).trimEnd()) || '{}'
  // The messages of JSON.parse quote the file, which holds logins.
  const problem = jsonProblem(text)
  if (problem !== undefined) throw new Error(`${path}: invalid JSON: ${problem}`)
  return objectIn(JSON.parse(text))
}
