/** Checks that an editor uses an entry for rollcall, as `rollcall connect` writes or prints it. It asks no node. */
import { existsSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { EditorFiles, type Installation, obstaclesTo } from '@rollcall/editors'
import { EDITORS } from '@rollcall/known-editors'
import { type Json, type JsonObject, objectAt, textsIn } from '@rollcall/protocol'
import { EXIT } from '@rollcall/terminal'
import { type Finding, failed, passed } from './checks.ts'

interface Entry {
  readonly name: string
  /** The command with its arguments. Empty for an entry with a URL. */
  readonly words: readonly string[]
  /** Without their queries, which can be long or secret. */
  readonly origins: readonly string[]
}

export const checkEditor = (installation: Installation): readonly Finding[] => {
  const { editor, workingFolder } = installation
  const { title, table } = EDITORS[editor]
  const again = `run \`rollcall connect ${editor} --write\``
  const files = new EditorFiles(installation)
  const own = existsSync(installation.file) ? entriesIn(objectAt(files.contentOf(installation.file), table)) : []
  const unread = files.unreadable.get(installation.file)
  if (unread !== undefined) return [failed(unread, 'correct that file', EXIT.failed)]
  // Without one in the person's file, an entry can be in that of the project.
  const other = (own.length > 0 ? [] : files.find(EDITORS[editor].layers, workingFolder))
    .map(({ layer, path, content }) => ({ layer, path, entries: entriesIn(objectAt(content, layer.table ?? table)) }))
    .find(({ entries }) => entries.length > 0)
  const { path: file, entries } = other ?? { path: installation.file, entries: own }
  if (entries.length === 0)
    return [failed(`${title} has no entry for rollcall, such as in ${file}`, again, EXIT.failed)]
  const names = entries.map(({ name }) => name)
  const obstacles = other?.layer.isPerProject ? [] : obstaclesTo({ ...installation, file }, names)
  const failures = [
    ...entries.flatMap(({ name, words }) =>
      words
        .filter((word) => isAbsolute(word) && !existsSync(word))
        .map((path) => failed(`the entry ${name} needs ${path}, which is gone`, again, EXIT.failed)),
    ),
    ...obstacles.map(({ cause, remedy }) => failed(cause, remedy, EXIT.failed)),
  ]
  const origins = [...new Set(entries.flatMap((entry) => entry.origins))].join(', ')
  return failures.length > 0
    ? failures
    : [passed(`${title} uses ${names.join(', ')} in ${file}${origins && `, for ${origins}`}`)]
}

const entriesIn = (table: JsonObject): readonly Entry[] =>
  Object.entries(table)
    .map(([name, entry]) => entryOf(name, entry))
    .filter(({ name, words }) => name === 'rollcall' || startsBridge(words))

const entryOf = (name: string, entry: Json | undefined): Entry => {
  const { command = [], args = [], ...others } = objectAt(entry)
  const words = textsIn([command, args].flat())
  const urls = [...words, ...Object.values(others).filter((value) => typeof value === 'string')].filter((text) =>
    /^https?:/.test(text),
  )
  return { name, words, origins: urls.flatMap((url) => URL.parse(url)?.origin ?? []) }
}

/** The paths of Node and of the script differ between installations, so the words after them tell our entries from others. */
const startsBridge = ([, , command, ...options]: readonly string[]): boolean =>
  command === 'mcp' && options.some((word) => word === '--registry' || word === '--context')
