/**
 * The token that a node saves for the commands on its machine, so that nobody pastes one there (P12).
 *
 * The file is in the data directory. For each of its URLs, the node also leaves the path of that directory in
 * `~/.rollcall/nodes`, so that a command finds it from any folder.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type JsonObject, parseJsonObject, textsIn } from '@rollcall/protocol'
import { replaceFileSync } from './whole-file.ts'

export const NODE_TOKEN_FILE = 'node-token.json'

export interface NodeToken {
  readonly token: string
  /** The token is sent only to these origins. */
  readonly origins: readonly string[]
}

const OWNER_ONLY = 0o600
const OWNER_ONLY_FOLDER = 0o700

const pointersIn = (home: string): string => join(home, '.rollcall', 'nodes')

const pointerOf = (home: string, origin: string): string => join(pointersIn(home), origin.replace(/[^\w.]+/g, '-'))

/** Returns the function that deletes the file. */
export const saveNodeToken = (dataDir: string, saved: NodeToken): (() => void) => {
  const file = join(dataDir, NODE_TOKEN_FILE)
  replaceFileSync(file, `${JSON.stringify(saved)}\n`, { mode: OWNER_ONLY })
  return () => rmSync(file, { force: true })
}

/** Returns the function that deletes the pointers. */
export const pointToNodeToken = (home: string, dataDir: string, origins: readonly string[]): (() => void) => {
  const pointers = origins.map((origin) => pointerOf(home, origin))
  for (const pointer of pointers) {
    mkdirSync(dirname(pointer), { recursive: true, mode: OWNER_ONLY_FOLDER })
    replaceFileSync(pointer, resolve(dataDir), { mode: OWNER_ONLY })
  }
  return () => {
    for (const pointer of pointers) rmSync(pointer, { force: true })
  }
}

/** Returns the addresses of the node that runs in a data directory. */
export const originsOfNode = (dataDir: string): readonly string[] => textsIn(savedIn(dataDir)?.origins)

const savedIn = (dataDir: string): JsonObject | undefined =>
  parseJsonObject(textIfReadable(join(dataDir, NODE_TOKEN_FILE)) ?? '')

/** Returns the token that a node of this machine has saved for a URL. `dataDir` is for a node that has another home, or none. */
export const findNodeToken = (url: string, home: string, dataDir: string): string | undefined => {
  const { origin } = new URL(url)
  for (const folder of [textIfReadable(pointerOf(home, origin)), dataDir]) {
    const saved = folder && savedIn(folder)
    if (saved && textsIn(saved.origins).includes(origin) && typeof saved.token === 'string') return saved.token
  }
  return undefined
}

/** Returns the data directories of the nodes that this user runs. */
export const nodeDataFolders = (home: string): readonly string[] => {
  const folder = pointersIn(home)
  const names = ifReadable(() => readdirSync(folder)) ?? []
  return [...new Set(names.flatMap((name) => textIfReadable(join(folder, name)) || []))]
}

const textIfReadable = (path: string): string | undefined => ifReadable(() => readFileSync(path, 'utf8'))

/** Most machines run no node, and the files of one belong to its user. */
const ifReadable = <T>(read: () => T): T | undefined => {
  try {
    return read()
  } catch (error) {
    if (error instanceof Error && 'code' in error) return undefined
    throw error
  }
}
