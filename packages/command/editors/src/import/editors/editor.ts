/** Tells which editor a file belongs to, and what that editor defines for its servers. */
import { basename, dirname, join, resolve, sep } from 'node:path'
import { parseEnv } from 'node:util'
import { EDITOR_NAMES, EDITORS, type Editor, type EditorName, type Place, spelled } from '@rollcall/known-editors'
import type { JsonObject } from '@rollcall/protocol'
import type { Environment } from '@rollcall/terminal'
import { objectsIn, textIn } from '../found.ts'
import { textIfReadable, Variables } from '../variables.ts'

/** `mcp.copy.json` is read as `mcp.json`, so that a copy keeps the syntax and the switches of its editor. */
export const originalOf = (file: string): string => file.replace(/\.copy(?=\.(?:jsonc?|toml|code-workspace)$)/, '')
export const copyOf = (file: string): string => file.replace(/\.(?:jsonc?|toml|code-workspace)$/, '.copy$&')

/** Returns the editor of a table with a name that several editors use, or undefined if nothing tells it. */
export const editorOf = (top: JsonObject, file: string): EditorName | undefined => {
  const path = originalOf(file).replaceAll(sep, '/')
  const by = (sign: 'name' | 'folder' | 'commonName') =>
    EDITOR_NAMES.find((name) => EDITORS[name].signs?.[sign]?.test(path))
  return (
    by('name') ?? by('folder') ?? by('commonName') ?? EDITOR_NAMES.find((name) => EDITORS[name].signs?.content?.(top))
  )
}

/** Those of programs whose files can be imported, although rollcall knows nothing else about them. */
const OTHER_FOLDERS = ['vs', 'qwen', 'kilocode', 'trae', 'junie', 'continue', 'factory', 'github', 'copilot']

/** The folders in which editors keep their files for a project. Other hidden folders, such as `.dotfiles`, can be projects themselves. */
const SETTINGS_FOLDER = new RegExp(
  String.raw`[\\/]\.(?:${[...spelled('folders'), ...OTHER_FOLDERS].join('|')})(?:[\\/](?:settings|agents|cli-agents|mcp|mcpServers))?$`,
)

/** Returns the folder in which the editor starts the servers of a file. */
export const workspaceOf = (top: JsonObject, file: string): string => {
  const folder = dirname(file)
  const first = textIn(objectsIn(top.folders)[0]?.path)
  if (first !== undefined) return resolve(folder, first)
  // The repository that holds the profile of an organization has this name.
  if (basename(folder) === '.github' && basename(file).startsWith('.')) return folder
  return resolve(folder.replace(SETTINGS_FOLDER, sep))
}

export interface EditorPlace extends Place {
  /** Undefined if the file may be of any editor. */
  readonly editor: Editor | undefined
}

/** Returns the variables that the editor adds to its own environment. */
export const loadedBy = ({ editor, workspace, machine: { home, environment } }: EditorPlace): Environment => {
  const folders = [workspace]
  for (let folder = workspace; dirname(folder) !== folder; folder = dirname(folder)) folders.push(dirname(folder))
  for (const folder of [...folders, home])
    for (const file of editor?.envFiles ?? []) {
      const loaded = envFileAt(join(folder, file))
      if (loaded !== undefined)
        return Object.fromEntries(Object.entries(loaded).filter(([name]) => environment[name] === undefined))
    }
  return {}
}

export const envFileAt = (path: string): Environment | undefined => {
  const text = textIfReadable(path)
  return text === undefined ? undefined : (parseEnv(text) as Environment)
}

export const variablesOf = ({
  editor,
  top,
  file,
  workspace,
  machine: { home, environment },
}: EditorPlace): Variables => {
  const roots = objectsIn(top.folders).map(({ name, path }) => {
    const root = resolve(dirname(file), textIn(path) ?? '')
    return [`workspaceFolder:${textIn(name) ?? basename(root)}`, root]
  })
  const folders = ['workspaceFolder', 'workspaceRoot', 'cwd', ...spelled('projectVariables')]
  const own = {
    ...Object.fromEntries(folders.map((name) => [name, workspace])),
    ...Object.fromEntries(roots),
    workspaceFolderBasename: basename(workspace),
    userHome: home,
    pathSeparator: sep,
    '/': sep,
  }
  // A copy under another name may be of any editor, so it gets the syntax that reads the most.
  return new Variables({ syntax: editor?.syntax ?? 'shell', environment, own, folder: dirname(file) })
}
