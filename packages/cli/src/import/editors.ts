/** Reads the MCP servers of VS Code, Cursor, Claude Desktop, Claude Code, Windsurf, Zed and Codex. */
import { basename, dirname, resolve } from 'node:path'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { type Environment, homeOf } from '../local/home.ts'
import { type Draft, type NewDraft, objectIn, textIn, wordsIn } from './found.ts'
import { resolved, setHeaders, setUrl } from './secrets.ts'

const TABLES = ['mcpServers', 'servers', 'mcp_servers', 'context_servers']
const URLS = ['url', 'serverUrl', 'httpUrl']
const READ = ['type', 'transport', 'description', 'disabled', 'enabled', 'source']
const READ_REMOTE = [...READ, ...URLS, 'headers', 'http_headers', 'env_http_headers', 'bearer_token_env_var']

const isServer = (value: Json | undefined): boolean =>
  isJsonObject(value) && ['command', ...URLS].some((member) => value[member] !== undefined)

/** Returns undefined for a file of another kind. */
export const fromEditor = (
  top: JsonObject,
  newDraft: NewDraft,
  file: string,
  environment: Environment,
): readonly Draft[] | undefined => {
  const holders = [
    ...[top, top.mcp, objectIn(top.settings).mcp, objectIn(objectIn(top.customizations).vscode).mcp],
    ...Object.values(objectIn(top.projects)),
  ]
  const tables = holders.flatMap((holder) => TABLES.map((name) => objectIn(holder)[name])).filter(isJsonObject)
  // Plugins of Claude Code have the table alone.
  if (tables.length === 0 && Object.values(top).every(isJsonObject) && Object.values(top).some(isServer))
    tables.push(top)
  if (tables.length === 0) return undefined
  const folder = dirname(resolve(file))
  const workspaceFolder = /^\.(?:vscode|cursor|zed|codex)$/.test(basename(folder)) ? dirname(folder) : folder
  const variables = { ...environment, workspaceFolder, userHome: homeOf(environment) }
  return tables.flatMap((table) =>
    Object.entries(table).map(([name, server]) => {
      const draft = newDraft(name)
      readServer(draft, objectIn(server), variables)
      return draft
    }),
  )
}

const readServer = (draft: Draft, server: JsonObject, environment: Environment): void => {
  Object.assign(draft.members, { protocol: 'mcp', summary: textIn(server.description) })
  const url = URLS.map((member) => textIn(server[member])).find((text) => text !== undefined)
  // Zed used to nest the command.
  const local = isJsonObject(server.command) ? { ...server.command, command: server.command.path ?? null } : server
  const program = textIn(local.command)
  if (server.disabled === true || server.enabled === false) draft.skipped = 'it is disabled'
  else if (url !== undefined) {
    setUrl(draft, url, environment)
    setHeaders(draft, headersOf(server), environment)
    if (/^sse$/i.test(String(server.type ?? server.transport))) draft.members.transport = 'sse'
    draft.noteUnread(server, READ_REMOTE)
  } else if (program === undefined) draft.skipped = 'it has neither a URL nor a command'
  else readLocal(draft, program, local, environment)
}

const headersOf = (server: JsonObject): JsonObject => {
  const token = textIn(server.bearer_token_env_var)
  const named = Object.entries(objectIn(server.env_http_headers)).map(([name, variable]) => [name, `\${${variable}}`])
  return {
    ...objectIn(server.headers),
    ...objectIn(server.http_headers),
    ...Object.fromEntries(named),
    ...(token === undefined ? {} : { Authorization: `Bearer \${${token}}` }),
  }
}

const readLocal = (draft: Draft, program: string, local: JsonObject, environment: Environment): void => {
  // Cursor also accepts a whole command line.
  const isLine = local.args === undefined && /^[\w.-]+\s/.test(program)
  const words = isLine ? program.split(/\s+/) : [program, ...wordsIn(local.args)]
  const own = Object.entries(objectIn(local.env)).map(([name, value]) => [name, resolved(String(value), environment)])
  const variables: Record<string, string> = Object.fromEntries(own.filter(([, value]) => value !== undefined))
  const bridged = words.some((word) => /^mcp-remote(?:@|$)/.test(word)) && words.find((word) => /^https?:/.test(word))
  if (typeof bridged === 'string') {
    const both = { ...environment, ...variables }
    setUrl(draft, bridged, both)
    for (const word of words.filter((_, at) => words[at - 1] === '--header')) {
      const [, name, value = ''] = /^([\w-]+):(.*)$/.exec(word) ?? []
      // A variable of the entry is not one of the watcher.
      if (name !== undefined) setHeaders(draft, { [name]: resolved(value, variables) ?? value }, both)
    }
    draft.notes.push('left out mcp-remote, and listed the server behind it')
    return
  }
  draft.members.transport = 'stdio'
  draft.notes.push('left out its command, arguments and environment')
  const command = words.map((word) => resolved(word, environment))
  const folder = resolve(environment.workspaceFolder ?? '', resolved(textIn(local.cwd) ?? '', environment) ?? '')
  if (command.every((word) => word !== undefined)) draft.program = { command, environment: variables, folder }
  else draft.notes.push('left out its tools: the command needs a variable that is not set, or an input of the editor')
}
