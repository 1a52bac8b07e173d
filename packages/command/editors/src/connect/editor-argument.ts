/** The editor and its file, as `connect` and `doctor` take them. */
import { resolve } from 'node:path'
import { nearestName } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import { EDITOR_NAMES, type EditorName } from '@rollcall/utils/editors'
import { InvalidArgumentError } from 'commander'
import type { Installation } from './layers.ts'
import { ownFileOf } from './own-files.ts'

const OTHER_NAMES: Readonly<Record<string, EditorName>> = {
  code: 'vscode',
  devin: 'windsurf',
  'vs-code': 'vscode',
  'gemini-cli': 'gemini',
  'roo-code': 'roo',
}

export const parseEditor = (text: string): EditorName => {
  const word = text
    .trim()
    .toLowerCase()
    .replace(/[\s_]+/g, '-')
  const editor = EDITOR_NAMES.find((name) => name === word) ?? new Map(Object.entries(OTHER_NAMES)).get(word)
  if (editor !== undefined) return editor
  const meant = nearestName(word, EDITOR_NAMES)
  throw new InvalidArgumentError(`${meant ? `Did you mean ${meant}? ` : ''}Expected one of ${EDITOR_NAMES.join(', ')}.`)
}

/** @param file the value of --file. */
export const installationOf = (terminal: Terminal, editor: EditorName, file: string | undefined): Installation => ({
  editor,
  file: resolve(file === undefined ? ownFileOf(editor, terminal.environment) : terminal.path(file, '--file')),
  environment: terminal.environment,
  workingFolder: process.cwd(),
})
