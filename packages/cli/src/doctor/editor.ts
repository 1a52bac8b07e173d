/** Checks that an editor uses the entries of `rollcall connect --write`. It asks no node. */
import { existsSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { objectAt } from '@rollcall/protocol'
import { EDITORS } from '@rollcall/utils/editors'
import { obstaclesTo } from '../connect/in-force.ts'
import { EditorFiles, type Installation } from '../connect/layers.ts'
import { EXIT } from '../program/failure.ts'
import { type Finding, failed, passed } from './checks.ts'

export const checkEditor = (installation: Installation): readonly Finding[] => {
  const { editor, file } = installation
  const { title, table } = EDITORS[editor]
  const again = `run \`rollcall connect ${editor} --write\``
  const files = new EditorFiles(installation)
  const entries = Object.entries(existsSync(file) ? objectAt(files.contentOf(file), table) : {})
    .map(([name, entry]) => ({ name, words: [objectAt(entry).command, objectAt(entry).args ?? []].flat().map(String) }))
    .filter(({ words }) => startsBridge(words))
  const unread = files.unreadable.get(file)
  if (unread !== undefined) return [failed(unread, 'correct that file', EXIT.failed)]
  if (entries.length === 0) return [failed(`${file} has no entry that starts \`rollcall mcp\``, again, EXIT.failed)]
  const names = entries.map(({ name }) => name)
  const failures = [
    ...entries.flatMap(({ name, words }) =>
      words
        .filter((word) => isAbsolute(word) && !existsSync(word))
        .map((path) => failed(`the entry ${name} needs ${path}, which is gone`, again, EXIT.failed)),
    ),
    ...obstaclesTo(installation, names).map(({ cause, remedy }) => failed(cause, remedy, EXIT.failed)),
  ]
  return failures.length > 0 ? failures : [passed(`${title} uses ${names.join(', ')} in ${file}`)]
}

/** The paths of Node and of the script differ between installations, so the words after them tell our entries from others. */
const startsBridge = ([, , command, ...options]: readonly string[]): boolean =>
  command === 'mcp' && options.some((word) => word === '--registry' || word === '--context')
