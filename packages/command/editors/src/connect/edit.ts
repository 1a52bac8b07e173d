/** Changes one entry in the text of an editor's file, and leaves every other character as it is. */
import { isDeepStrictEqual } from 'node:util'
import { tomlKey, tomlPairs } from '@rollcall/known-editors'
import { isJsonObject, type Json, type JsonObject, objectAt } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { applyEdits, findNodeAtLocation, modify, parseTree } from 'jsonc-parser'
import * as toml from 'smol-toml'
import { firstValueIn, hasNoValue, parseJson, parseToml } from '../import/syntax.ts'

export interface EditorFile {
  readonly path: string
  readonly text: string
  /** The name of its table of servers. */
  readonly table: string
  readonly isToml: boolean
}

type Path = readonly [table: string, name: string]

/** No setting of an editor spans more. */
const STATEMENT_LINES_MAX = 2_000

/** Returns the whole file. @throws UsageError that names it. */
export const contentOf = (file: EditorFile): JsonObject => {
  const { path, text, table } = file
  if (!file.isToml && hasNoValue(text)) return {}
  const content = file.isToml ? parseToml(text, path) : parseJson(text, path)
  if (isJsonObject(content) && isJsonObject(content[table] ?? {})) return content
  throw new UsageError(`${path}: expected an object, and in it the servers by their names under "${table}"`)
}

/**
 * Returns the new text.
 * @param changes members of the entry; undefined removes one. @throws UsageError
 */
export const withEntry = (file: EditorFile, name: string, changes: JsonObject): string => {
  const [before, { table, text }] = [contentOf(file), file]
  const entry = objectAt(before, table, name)
  const needed = Object.entries(changes).filter(([key, value]) => !isDeepStrictEqual(entry[key], value))
  if (needed.length === 0) return text
  const edited = (file.isToml ? editToml : editJson)(text, [table, name], Object.fromEntries(needed), lineEndOf(text))
  // A layout that the editing does not expect, such as a name that occurs twice, must never damage the file.
  const expected = { ...before, [table]: { ...objectAt(before, table), [name]: { ...entry, ...changes } } }
  if (reads({ ...file, text: edited }, JSON.parse(JSON.stringify(expected)))) return edited
  throw new UsageError(`${file.path}: "${table}" is written in a form that this command cannot change safely`)
}

/** Returns the text of a TOML file with a setting at its top, unless the person has chosen a value. */
export const withSetting = (file: EditorFile, name: string, value: number): string => {
  const { text } = file
  if (Object.hasOwn(contentOf(file), name)) return text
  // Editors look for the schema of a file in its first line.
  const at = /^#:schema.*\r?\n/.exec(text)?.[0].length ?? 0
  return `${text.slice(0, at)}${name} = ${value}${lineEndOf(text).repeat(2)}${text.slice(at)}`
}

const lineEndOf = (text: string): string => (text.includes('\r\n') ? '\r\n' : '\n')

const reads = (file: EditorFile, expected: Json): boolean => {
  try {
    return isDeepStrictEqual(contentOf(file), expected)
  } catch (error) {
    if (error instanceof UsageError) return false
    throw error
  }
}

const withLineEnd = (text: string, eol: string): string => (text === '' || text.endsWith('\n') ? text : text + eol)

const editJson = (text: string, path: Path, changes: JsonObject, eol: string): string => {
  const indent = /^[ \t]+(?=")/m.exec(text)?.[0] ?? '  '
  const options = {
    formattingOptions: { eol, insertSpaces: indent[0] === ' ', tabSize: indent.length },
    // After the last member, a new one would come between that and the comment on its line.
    getInsertionIndex: (): number => 0,
  }
  return Object.entries(changes).reduceRight(
    (edited, [key, value]) =>
      value === undefined
        ? withoutMember(edited, [...path, key])
        : applyEdits(edited, modify(edited, [...path, key], value, options)),
    hasNoValue(text) ? `${withLineEnd(text, eol)}{}${eol}` : text,
  )
}

/** The library would also remove the comments up to the next member. */
const withoutMember = (text: string, path: string[]): string => {
  const root = parseTree(text)
  const member = root && findNodeAtLocation(root, path)?.parent
  if (member === undefined) return text
  const siblings = member.parent?.children ?? []
  const comma = [member, siblings[siblings.indexOf(member) - 1]]
    .map((one) => (one === undefined ? -1 : firstValueIn(text, one.offset + one.length)))
    .find((at) => text[at] === ',')
  const cuts = [member, ...(comma === undefined ? [] : [{ offset: comma, length: 1 }])]
  const rest = applyEdits(
    text,
    cuts.map(({ offset, length }) => ({ offset, length, content: '' })),
  )
  const at = member.offset - (comma !== undefined && comma < member.offset ? 1 : 0)
  const [before, after] = [rest.slice(0, at), rest.slice(at)]
  return /^[ \t]*\r?\n/.test(after) ? before.replace(/\r?\n[ \t]*$/, '') + after : rest
}

const editToml = (text: string, path: Path, changes: JsonObject, eol: string): string => {
  const added = tomlPairs(changes).map((pair) => pair + eol)
  const isOwn = (keys: readonly string[]): boolean => path.every((key, at) => keys[at] === key)
  const kept: string[] = []
  let [header, isPlaced]: [readonly string[], boolean] = [[], false]
  for (const { lines, keys } of statementsIn(withLineEnd(text, eol))) {
    const isHeader = /^\s*\[/.test(lines)
    if (isHeader) header = keys
    const whole = isHeader ? keys : [...header, ...keys]
    if (keys.length === 0 || !isOwn(whole) || !Object.hasOwn(changes, whole[2] ?? '')) kept.push(lines)
    if (isHeader && keys.length === 2 && isOwn(keys)) isPlaced = kept.push(...added) > 0
  }
  if (isPlaced) return kept.join('')
  return [...kept, kept.length > 0 ? eol : '', `[${path.map(tomlKey).join('.')}]${eol}`, ...added].join('')
}

/** A statement is the fewest lines that are valid by themselves. So a text of several lines may contain what looks like a heading. */
function* statementsIn(text: string): Generator<{ readonly lines: string; readonly keys: readonly string[] }> {
  let [lines, count] = ['', 0]
  for (const line of text.split(/(?<=\n)/).filter(Boolean)) {
    lines += line
    const keys = ++count > STATEMENT_LINES_MAX ? [] : keysIn(lines)
    if (keys === undefined) continue
    yield { lines, keys }
    ;[lines, count] = ['', 0]
  }
}

/** Returns the path of a heading, or of a value. Undefined if the lines end within one. */
const keysIn = (lines: string): readonly string[] | undefined => {
  const pathIn = (value: unknown): readonly string[] => {
    const [first] = isJsonObject(value) ? Object.entries(value) : []
    return first === undefined ? [] : [first[0], ...pathIn(first[1])]
  }
  try {
    return pathIn(JSON.parse(JSON.stringify(toml.parse(lines))))
  } catch (error) {
    if (error instanceof toml.TomlError) return undefined
    throw error
  }
}
