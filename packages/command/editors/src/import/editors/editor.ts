/** Tells which editor a file belongs to, and what that editor defines for its servers. */
import { basename, dirname, join, resolve, sep } from 'node:path'
import { parseEnv } from 'node:util'
import type { JsonObject } from '@rollcall/protocol'
import { type Environment, homeOf } from '@rollcall/terminal'
import type { EditorName } from '@rollcall/utils/editors'
import { objectsIn, textIn } from '../found.ts'
import { type Syntax, textIfReadable, Variables } from '../variables.ts'

const SYNTAXES = {
  'amazon-q': 'braces',
  'claude-code': 'braces',
  'claude-desktop': 'none',
  codex: 'none',
  cursor: 'braces',
  gemini: 'shell',
  kiro: 'braces',
  opencode: 'opencode',
  roo: 'braces',
  vscode: 'braces',
  windsurf: 'braces',
  zed: 'none',
  // Five editors call their table `mcpServers`, so a copy under another name may be of any of them.
  unknown: 'shell',
} as const satisfies Record<EditorName | 'unknown', Syntax>

export type Editor = keyof typeof SYNTAXES

export const TABLES = {
  mcpServers: undefined,
  servers: 'vscode',
  mcp_servers: 'codex',
  context_servers: 'zed',
} as const

const BY_PATH: readonly (readonly [RegExp, Editor])[] = [
  [/\/claude_desktop_config\.json$/, 'claude-desktop'],
  [/\/\.(?:mcp|claude)\.json$|\/\.claude(?:-plugin)?\/[^/]+$/, 'claude-code'],
  [/\/\.roo\/mcp\.json$/, 'roo'],
  [/\/\.kiro\/(?:settings|agents)\/[^/]+$/, 'kiro'],
  [/[/.]amazonq\/(?:(?:cli-)?agents\/)?[^/]+$/, 'amazon-q'],
  [/\/(?:settings|gemini-extension)\.json$/, 'gemini'],
  [/\/mcp_config\.json$/, 'windsurf'],
  [/\/mcp\.json$/, 'cursor'],
]

/** `mcp.copy.json` is read as `mcp.json`, so that a copy keeps the syntax and the switches of its editor. */
export const originalOf = (file: string): string => file.replace(/\.copy(?=\.(?:jsonc?|toml|code-workspace)$)/, '')
export const copyOf = (file: string): string => file.replace(/\.(?:jsonc?|toml|code-workspace)$/, '.copy$&')

/** Returns the editor of a table `mcpServers`. */
export const editorOf = (top: JsonObject, file: string): Editor =>
  BY_PATH.find(([pattern]) => pattern.test(originalOf(file).replaceAll(sep, '/')))?.[1] ??
  (top.projects === undefined ? 'unknown' : 'claude-code')

/** The folders in which editors keep their files for a project. Other hidden folders, such as `.dotfiles`, can be projects themselves. */
const SETTINGS_FOLDER =
  /[\\/]\.(?:vscode|vs|cursor|zed|codex|gemini|qwen|opencode|claude|claude-plugin|devcontainer|roo|kilocode|kiro|amazonq|windsurf|trae|junie|continue|factory|github|copilot)(?:[\\/](?:settings|agents|cli-agents|mcp|mcpServers))?$/

/** Returns the folder in which the editor starts the servers of a file. */
export const workspaceOf = (top: JsonObject, file: string): string => {
  const folder = dirname(file)
  const first = textIn(objectsIn(top.folders)[0]?.path)
  if (first !== undefined) return resolve(folder, first)
  // The repository that holds the profile of an organization has this name.
  if (basename(folder) === '.github' && basename(file).startsWith('.')) return folder
  return resolve(folder.replace(SETTINGS_FOLDER, sep))
}

/** One table of servers. */
export interface Place {
  readonly editor: Editor
  readonly top: JsonObject
  /** Absolute. */
  readonly file: string
  readonly workspace: string
  /** The project of Claude Code that holds the table. */
  readonly project: JsonObject | undefined
  readonly environment: Environment
}

/** Returns the variables that the editor adds to its own environment. Gemini CLI loads the nearest `.env`. */
export const loadedBy = ({ editor, workspace, environment }: Place): Environment => {
  if (editor !== 'gemini') return {}
  const folders = [workspace]
  for (let folder = workspace; dirname(folder) !== folder; folder = dirname(folder)) folders.push(dirname(folder))
  for (const folder of [...folders, homeOf(environment)]) {
    const loaded = envFileAt(join(folder, '.gemini', '.env')) ?? envFileAt(join(folder, '.env'))
    if (loaded !== undefined)
      return Object.fromEntries(Object.entries(loaded).filter(([name]) => environment[name] === undefined))
  }
  return {}
}

export const envFileAt = (path: string): Environment | undefined => {
  const text = textIfReadable(path)
  return text === undefined ? undefined : (parseEnv(text) as Environment)
}

export const variablesOf = ({ editor, top, file, workspace, environment }: Place): Variables => {
  const roots = objectsIn(top.folders).map(({ name, path }) => {
    const root = resolve(dirname(file), textIn(path) ?? '')
    return [`workspaceFolder:${textIn(name) ?? basename(root)}`, root]
  })
  const folders = ['workspaceFolder', 'workspaceRoot', 'workspacePath', 'extensionPath', 'cwd']
  const own = {
    ...Object.fromEntries([...folders, 'CLAUDE_PLUGIN_ROOT', 'CLAUDE_PROJECT_DIR'].map((name) => [name, workspace])),
    ...Object.fromEntries(roots),
    workspaceFolderBasename: basename(workspace),
    userHome: homeOf(environment),
    pathSeparator: sep,
    '/': sep,
  }
  return new Variables({ syntax: SYNTAXES[editor], environment, own, folder: dirname(file) })
}
