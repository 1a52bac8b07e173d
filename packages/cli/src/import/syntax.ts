/** Finds out the syntax of a file, and parses it. No message quotes the file: it holds secrets. */
import { type Json, jsonProblem } from '@rollcall/protocol'
import { readLargeText } from '@rollcall/watcher/file'
import { UsageError } from '../program/failure.ts'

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
  const advice = /^services:/m.test(text)
    ? ' To list the containers of a compose file, label them and use rollcall run --docker. A file of services needs no import: use rollcall run --file.'
    : ''
  throw new UsageError(`${file}: unknown kind of file; expected ${KINDS}.${advice}`)
}

const firstValueIn = (text: string): number => {
  const comment = /\s*(?:\/\/.*|\/\*[\s\S]*?\*\/)/y
  let at = 0
  while (comment.test(text)) at = comment.lastIndex
  return at + Math.max(0, text.slice(at).search(/\S|$/))
}

const STRING = String.raw`"[^"\\\n]*(?:\\.[^"\\\n]*)*"`
const COMMENT = new RegExp(String.raw`${STRING}|(//.*|/\*[^]*?\*/)`, 'g')
const TRAILING_COMMA = new RegExp(String.raw`${STRING}|(,)(?=\s*[}\]])`, 'g')
/** Keeps the positions of all else. */
const blank = (all: string, match: string | undefined): string => (match === undefined ? all : all.replace(/./g, ' '))

/** Accepts comments and trailing commas. */
export const parseJson = (text: string, file: string): Json => {
  const json = text.replace(COMMENT, blank).replace(TRAILING_COMMA, blank)
  const problem = jsonProblem(json)
  if (problem !== undefined) throw new UsageError(`${file}: invalid JSON: ${problem}`)
  return JSON.parse(json)
}

const parseToml = async (text: string, file: string): Promise<Json> => {
  const toml = await import('smol-toml')
  try {
    return JSON.parse(JSON.stringify(toml.parse(text)))
  } catch (error) {
    if (!(error instanceof toml.TomlError)) throw error
    throw new UsageError(`${file}:${error.line}:${error.column}: ${error.message.split('\n')[0]}`)
  }
}

const parseHcl = async (text: string, file: string): Promise<Json> => {
  const hcl = await import('@cdktn/hcl2json')
  try {
    return await hcl.parse('', text)
  } catch (error) {
    const [, line, column, what] = /:(\d+),(\d+)[-\d,]*: ([^;]*)/.exec(String(error)) ?? []
    throw new UsageError(
      line === undefined ? `${file}: invalid HCL` : `${file}:${line}:${column}: invalid HCL: ${what}`,
    )
  }
}
