/** Reads a server that an editor starts as a program. */

import { existsSync } from 'node:fs'
import { isAbsolute, resolve } from 'node:path'
import { spelled } from '@rollcall/known-editors'
import { isJsonObject, type JsonObject, nearestName, quoteText } from '@rollcall/protocol'
import type { Environment } from '@rollcall/terminal'
import { type Draft, objectIn, textIn, wordsIn } from '../found.ts'
import { setHeaders, setUrl } from '../secrets.ts'
import { type Variables, withHome } from '../variables.ts'
import { type Bridge, bridgeIn } from './bridges.ts'
import { type EditorPlace, envFileAt } from './editor.ts'
import { READ_ALWAYS, TOOL_LISTS, unreadIn } from './unread.ts'

/** A table of servers, with what its editor defines. */
export interface Surroundings {
  readonly place: EditorPlace
  readonly variables: Variables
  /** Variables that the editor has besides those of its environment. */
  readonly loaded: Environment
  readonly isCallable: boolean
}

export const LEFT_OUT_PROGRAM = 'left out its command, arguments and environment'

const SETTINGS = ['env', 'environment', ...spelled('passedVariables'), 'envFile', 'cwd']

const withoutCommand = (server: JsonObject): string => {
  const typo = Object.keys(server).find(
    (key) => key !== 'command' && nearestName(key, ['command', 'comment']) === 'command',
  )
  return `it has neither a URL nor a command${typo === undefined ? '' : `; did you mean "command" for ${quoteText(typo)}?`}`
}

export const readLocal = (
  draft: Draft,
  server: JsonObject,
  { place, variables, loaded, isCallable }: Surroundings,
): void => {
  // Older settings of Zed nest the command.
  const local = isJsonObject(server.command) ? { ...server.command, command: server.command.path ?? null } : server
  const words = wordsOf(local)
  if (words.length === 0) {
    draft.skipped = place.editor?.withoutCommand ?? withoutCommand(server)
    return
  }
  const pathOf = (text: string): string | undefined => {
    const path = variables.resolved(text)
    return path === undefined ? undefined : resolve(place.workspace, withHome(path, place.machine.environment))
  }
  const envFile = textIn(local.envFile)
  const inFile = envFile === undefined ? {} : envFileAt(pathOf(envFile) ?? '')
  const table = Object.entries(objectIn(local.env ?? local.environment))
  const written = table.flatMap(([name, value]) => (value === null ? [] : [[name, String(value)] as const]))
  const given = written.map(([name, text]) => [name, variables.resolved(text)] as const)
  const own: Environment = {
    ...inFile,
    ...Object.fromEntries(given.filter(([, value]) => value !== undefined)),
    // In VS Code, null removes a variable.
    ...Object.fromEntries(table.flatMap(([name, value]) => (value === null ? [[name, undefined]] : []))),
  }
  const found = bridgeIn(words, { ...Object.fromEntries(written), ...own })
  const keepsBridge = isCallable && found !== undefined && found.otherOptions.length > 0
  if (keepsBridge)
    draft.notes.push(`runs through ${found.name}, because only that applies ${found.otherOptions.join(', ')}`)
  const bridge = keepsBridge ? undefined : found
  // As with any remote server, the watcher lists all tools of one behind a bridge.
  draft.noteUnread(unreadOfLocal(server, [...READ_ALWAYS, 'command', ...(bridge === undefined ? TOOL_LISTS : [])]))
  if (bridge !== undefined) {
    // A variable of the entry is not one of the watcher, even if its value is unknown.
    readBridge(draft, bridge, variables, { ...own, ...Object.fromEntries(given) })
    return
  }
  draft.members.transport = 'stdio'
  draft.notes.push(LEFT_OUT_PROGRAM)
  const command = words.map((word) =>
    variables.resolved(place.editor?.expandsHome ? withHome(word, place.machine.environment) : word),
  )
  const folder = pathOf(textIn(local.cwd) ?? '')
  const known = command.map((word, at) => word ?? words[at] ?? '')
  draft.identity = JSON.stringify([known, written.sort(), inFile, dependsOnFolder(known, folder ?? '') ? folder : ''])
  if (folder === undefined || !command.every((word) => word !== undefined))
    draft.notes.push(
      'left out its tools: the command needs an environment variable that is not set, or an input of the editor',
    )
  else if (inFile === undefined) draft.notes.push('left out its tools: its envFile cannot be read')
  else if (!existsSync(folder)) draft.notes.push('left out its tools: its folder does not exist')
  else {
    // The shell can stand in for an input of the editor.
    const outer = { ...loaded, ...place.machine.environment }
    const named = [
      ...given.map(([name]) => name),
      ...spelled('passedVariables').flatMap((member) => wordsIn(local[member])),
    ].filter((name) => outer[name] !== undefined)
    const environment = { ...Object.fromEntries(named.map((name) => [name, outer[name]])), ...own }
    const unset = given.flatMap(([name]) => (environment[name] === undefined ? [name] : []))
    const withheld = Object.keys(loaded).filter((name) => !Object.hasOwn(environment, name))
    if (withheld.length > 0)
      draft.notes.push(`does not get ${withheld.join(', ')} of the editor's .env; name those that it needs in its env`)
    draft.program = { command, environment, folder, unset }
  }
}

const unreadOfLocal = (server: JsonObject, read: readonly string[]): readonly string[] => {
  const { command } = server
  if (isJsonObject(command)) return [...unreadIn(server, read), ...unreadIn(command, ['path', 'args', ...SETTINGS])]
  return unreadIn(server, [...read, ...SETTINGS, ...(Array.isArray(command) ? [] : ['args'])])
}

/** OpenCode has one list. Cursor also accepts a whole command line. */
const wordsOf = ({ command, args }: JsonObject): readonly string[] => {
  if (Array.isArray(command)) return wordsIn(command)
  const program = textIn(command)
  if (program === undefined) return []
  if (wordsIn(args).length > 0 || !/^(?:[\w.-]+\s|")/.test(program)) return [program, ...wordsIn(args)]
  return (program.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'))
}

const readBridge = (draft: Draft, bridge: Bridge, variables: Variables, own: Environment): void => {
  setUrl(draft, bridge.url, variables.with(own))
  // mcp-remote replaces references in headers itself, also where the editor does not.
  const isReplaced = bridge.name === 'mcp-remote' && Object.values(bridge.headers).some((text) => text.includes('${'))
  setHeaders(draft, bridge.headers, variables.with(own, isReplaced ? 'braces' : undefined))
  if (bridge.isSse) draft.members.transport = 'sse'
  draft.notes.push(`left out ${bridge.name}, and imported the server behind it`)
  draft.noteUnread(bridge.otherOptions)
}

/** `node server.js` is another server in each project, and `npx PACKAGE` is the same. */
const dependsOnFolder = ([program = '', ...args]: readonly string[], folder: string): boolean =>
  !(isAbsolute(program) || /^(?:npx|bunx|uvx|pipx|docker|podman)$/.test(program)) ||
  args.some((word) => word !== '' && !isAbsolute(word) && existsSync(resolve(folder, word)))
