/** Finds out the syntax of a file, and parses it. No message quotes the file: it holds secrets. */
import { damageIn, type Json, jsonProblem } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { EXCESS, readLargeText } from '@rollcall/watcher/file'
import * as toml from 'smol-toml'
import { checkBounds, checkSize, endOfString } from './bounds.ts'

const KINDS = 'MCP servers of an editor, server.json, an A2A card or service definitions of Consul'

/** @throws UsageError that names the file. */
export const textOf = (file: string): string => {
  try {
    return readLargeText(file)
  } catch (error) {
    throw new UsageError(`cannot read ${file}: ${error instanceof Error ? error.message : String(error)}`)
  }
}

/** @throws UsageError that names the file. */
export const parseSource = async (text: string, file: string): Promise<Json> => {
  const start = text.slice(firstValueIn(text))
  if (/^(?:\{|\[\s*[{\]/]|$)/.test(start)) return parseJson(text, file)
  if (/\.toml$/i.test(file) || /^[ \t]*\[?mcp_servers\b/m.test(text)) return parseToml(text, file)
  if (/\.hcl$/i.test(file) || /^[ \t]*services?[ \t]*(?:=\s*)?[{[]/m.test(text)) return parseHcl(text, file)
  if (/\.jsonc?$/i.test(file) || /^["[]/.test(start)) return parseJson(text, file)
  const damage = damageIn(text)
  if (damage !== undefined) throw new UsageError(`${file}: ${damage}`)
  const advice = /^services:/m.test(text)
    ? ' To register the containers of a compose file, label them and use rollcall run --docker. A file of services needs no import: use rollcall run --file.'
    : ''
  throw new UsageError(`${file}: unknown kind of file; expected ${KINDS}.${advice}`)
}

/** Editors create their files with comments alone. */
export const hasNoValue = (text: string): boolean => firstValueIn(text) === text.length

/** Returns the position of what follows spaces and comments. */
export const firstValueIn = (text: string, from = 0): number => {
  const comment = /\s*(?:\/\/.*|\/\*[\s\S]*?\*\/)/y
  let at = from
  comment.lastIndex = from
  while (comment.test(text)) at = comment.lastIndex
  return at + Math.max(0, text.slice(at).search(/\S|$/))
}

/** Returns the text with spaces for its comments and trailing commas, so that all else keeps its position. */
const withoutExtras = (text: string): string => {
  const mark = /"|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)|,(?=\s*[}\]/])/g
  const parts: string[] = []
  let done = 0
  for (let match = mark.exec(text); match !== null; match = mark.exec(text)) {
    const [extra] = match
    if (extra === '"') mark.lastIndex = endOfString(text, match.index)
    else if (extra === ',' ? /[}\]]/.test(text[firstValueIn(text, mark.lastIndex)] ?? '') : isClosed(extra)) {
      parts.push(
        text.slice(done, match.index),
        extra.replace(/.+/g, (line) => ' '.repeat(line.length)),
      )
      done = mark.lastIndex
    }
  }
  return parts.join('') + text.slice(done)
}

const isClosed = (comment: string): boolean => comment.startsWith('//') || comment.endsWith('*/')

/** Accepts comments and trailing commas. */
export const parseJson = (text: string, file: string): Json => {
  const json = withoutExtras(text)
  checkBounds(json, file)
  const problem = jsonProblem(json)
  if (problem !== undefined) throw new UsageError(`${file}: invalid JSON: ${problem}`)
  return JSON.parse(json)
}

/** @throws UsageError that names the file. */
export const parseToml = (text: string, file: string): Json => {
  checkSize(text, file, 'TOML')
  checkBounds(text, file)
  try {
    return JSON.parse(JSON.stringify(toml.parse(text)))
  } catch (error) {
    // Dotted keys nest without brackets.
    if (error instanceof RangeError) throw new UsageError(`${file}: ${EXCESS.depthMax}`)
    if (!(error instanceof toml.TomlError)) throw error
    throw new UsageError(
      `${file}:${error.line}:${error.column}: ${damageIn(text, error.line) ?? error.message.split('\n')[0]}`,
    )
  }
}

const parseHcl = async (text: string, file: string): Promise<Json> => {
  checkSize(text, file, 'HCL')
  checkBounds(text, file)
  const hcl = await import('@cdktn/hcl2json')
  try {
    return await hcl.parse('', text)
  } catch (error) {
    const [, line, column, what] = /:(\d+),(\d+)[-\d,]*: ([^;]*)/.exec(String(error)) ?? []
    throw new UsageError(
      line === undefined
        ? `${file}: invalid HCL`
        : `${file}:${line}:${column}: invalid HCL: ${damageIn(text, Number(line)) ?? what}`,
    )
  }
}
