/**
 * Finds the local servers that are given a path with secrets of the watcher, such as a filesystem server that is rooted at the home
 * directory. Their callers could read those secrets, so such a server is not offered.
 */
import { existsSync, realpathSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, delimiter, dirname, join, resolve, sep, win32 } from 'node:path'
import { NODE_TOKEN_FILE, nodeDataFolders } from '@rollcall/identity/node'
import { isHarmless } from '@rollcall/upstream'
import type { Target } from '../target.ts'

/** Files and folders, by what they are. The words complete "its callers could read …". */
export type SecretPaths = Readonly<Record<string, string | undefined>>

type Program = Pick<Target, 'command' | 'env' | 'cwd'>

const NODE_DATA = 'the data of a node'
const PATH_CHARS_MAX = 4_096

/** Returns the problem with its remedy. It names paths, so it is only for the log of the watcher. */
export const secretInReach = (program: Program, own: SecretPaths): string | undefined => {
  const given = [...new Set(wordsOf(program).flatMap((word) => pathsIn(word, program.cwd ?? '.')))]
  if (given.length === 0) return undefined
  const home = homedir()
  const secrets = [
    ...Object.entries(own),
    ["rollcall's keys and logins", join(home, '.rollcall')],
    ...[...nodeDataFolders(home), ...given.flatMap(dataFoldersNear)].map((folder) => [NODE_DATA, folder]),
    ["the watcher's environment variables", process.platform === 'linux' ? `/proc/${process.pid}` : undefined],
  ]
  for (const [what, written] of secrets) {
    if (!written) continue
    // A link and its target both lead to the secret.
    const places = [join(realPathOf(dirname(resolve(written))), basename(written)), realPathOf(resolve(written))]
    const cover = given.find((path) => places.some((place) => isWithin(place, path) || isWithin(path, place)))
    if (cover !== undefined)
      return `it is not offered: it is given ${cover}, so its callers could read ${what} at ${places[0]}; give it a narrower folder, or move that`
  }
  return undefined
}

/** Finds the nodes that have another home than the watcher, and so have left no pointer in it. */
const dataFoldersNear = (path: string): readonly string[] =>
  [path, join(path, 'data'), dirname(path)].filter((folder) => existsSync(join(folder, NODE_TOKEN_FILE)))

const isWithin = (path: string, folder: string): boolean => {
  const fold = (text: string): string => (process.platform === 'linux' ? text : text.toLowerCase())
  return fold(join(path, sep)).startsWith(fold(join(folder, sep)))
}

/** In `uv run --directory . server.py` and `node .`, the path says only where the program is. */
const PLACE_OF_PROGRAM =
  /^(?:(?:uvx?|poetry|pipx|npm|npx|dotnet) (?:\S+ )*(?:--directory|--project|--from|--prefix|--with-editable)[ =]|(?:node|go run) )$/
const MOUNT_OPTION = /^(?:-v|--volume|--mount)$/

/** Returns the arguments and the values of variables that may name paths on this machine. */
const wordsOf = ({ command: [path = '', ...args] = [], env = {} }: Program): readonly string[] => {
  const program = win32.basename(path).replace(/\.(?:exe|cmd)$/i, '')
  // All other words name paths in the container.
  if (/^(?:docker|podman)$/.test(program))
    return args.filter((word, at) => MOUNT_OPTION.test(/^(-[\w-]+)=/.exec(word)?.[1] ?? args[at - 1] ?? ''))
  const isShell = /^(?:(?:ba|da|z)?sh|cmd|pwsh|powershell)$/i.test(program)
  const before = (word: string, at: number): string =>
    [program, ...args.slice(0, at), /^-[\w-]+=/.exec(word)?.[0] ?? ''].join(' ')
  return [
    ...args.filter((word, at) => !PLACE_OF_PROGRAM.test(before(word, at))),
    ...(isShell ? args.flatMap((line) => line.replace(/\bcd +\S+/g, '').match(/[^\s"';&|]+/g) ?? []) : []),
    ...Object.entries(env).flatMap(([name, value = '']) => (isHarmless(name, value) ? [] : value.split(delimiter))),
  ]
}

/** Reads a word as a path, also in `--root=PATH`, in a list, in `file://PATH`, and in a mount of Docker such as `PATH:/data`. */
const pathsIn = (word: string, cwd: string): readonly string[] =>
  (word.length > PATH_CHARS_MAX ? [] : [word, ...word.split(',')])
    .map((part) => part.replace(/^(?:-[\w-]+=)?(?:(?:src|source)=)?[\s["']*(?:file:\/\/)?|[\s"'\]]+$/g, ''))
    .map((part) => part.replace(/(?<!^[A-Za-z]):\/.*/s, ''))
    .filter((part) => part !== '')
    .map((part) =>
      realPathOf(
        resolve(
          cwd,
          part.replace(/^(?:~|\$HOME|\$\{HOME\})(?=$|[\\/])/, () => homedir()),
        ),
      ),
    )

/** Follows the links of the part that exists. */
const realPathOf = (path: string): string => {
  try {
    return realpathSync(path)
  } catch {
    return dirname(path) === path ? path : join(realPathOf(dirname(path)), basename(path))
  }
}
