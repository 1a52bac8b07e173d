/** The editor and its file, as `connect` and `doctor` take them. */
import { resolve } from 'node:path'
import { EDITOR_NAMES, EDITORS, type EditorName } from '@rollcall/known-editors'
import { nearestName } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import { InvalidArgumentError } from 'commander'
import { machineOf } from '../machine.ts'
import type { Installation } from './layers.ts'

export const parseEditor = (text: string): EditorName => {
  const word = text
    .trim()
    .toLowerCase()
    .replace(/[\s_]+/g, '-')
  const editor = EDITOR_NAMES.find((name) => name === word || EDITORS[name].otherNames?.includes(word))
  if (editor !== undefined) return editor
  const meant = nearestName(word, EDITOR_NAMES)
  throw new InvalidArgumentError(`${meant ? `Did you mean ${meant}? ` : ''}Expected one of ${EDITOR_NAMES.join(', ')}.`)
}

/** @param file the value of --file. */
export const installationOf = (terminal: Terminal, editor: EditorName, file: string | undefined): Installation => ({
  editor,
  file: resolve(
    file === undefined ? EDITORS[editor].ownFile(machineOf(terminal.environment)) : terminal.path(file, '--file'),
  ),
  environment: terminal.environment,
  workingFolder: process.cwd(),
})
