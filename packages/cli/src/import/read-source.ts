/** Finds out the syntax and the kind of a file, and reads its services. No message quotes the file: it holds secrets. */
import { isJsonObject, type Json, jsonProblem } from '@rollcall/protocol'
import { readLargeText } from '@rollcall/watcher/file'
import type { Environment } from '../local/home.ts'
import { UsageError } from '../program/failure.ts'
import { fromCard } from './a2a-card.ts'
import { fromConsul } from './consul.ts'
import { fromEditor } from './editors.ts'
import type { Draft, NewDraft } from './found.ts'
import { fromServerJson } from './server-json.ts'

/** @throws UsageError that names the file. */
export const readSource = async (
  file: string,
  newDraft: NewDraft,
  environment: Environment,
): Promise<readonly Draft[]> => {
  const tops = [await parse(textOf(file), file)].flat().filter(isJsonObject)
  const found = tops.map(
    (top) =>
      fromCard(top, newDraft) ??
      fromServerJson(top, newDraft) ??
      fromConsul(top, newDraft) ??
      fromEditor(top, newDraft, file, environment),
  )
  if (found.every((drafts) => drafts === undefined))
    throw new UsageError(`${file} has no MCP servers, and is no server.json, A2A card or service definition of Consul`)
  return found.flatMap(
    (drafts, at) => drafts ?? [Object.assign(newDraft(`item ${at + 1}`), { skipped: 'it is no service' })],
  )
}

const textOf = (file: string): string => {
  try {
    return readLargeText(file)
  } catch (error) {
    throw new UsageError(`cannot read ${file}: ${error instanceof Error ? error.message : String(error)}`)
  }
}

const STRING = String.raw`"[^"\\\n]*(?:\\.[^"\\\n]*)*"`
const COMMENT = new RegExp(String.raw`${STRING}|(//.*|/\*[^]*?\*/)`, 'g')
const TRAILING_COMMA = new RegExp(String.raw`${STRING}|(,)(?=\s*[}\]])`, 'g')
/** Keeps the positions of all else. */
const blank = (all: string, match: string | undefined): string => (match === undefined ? all : all.replace(/./g, ' '))

const parse = async (text: string, file: string): Promise<Json> => {
  const json = text.replace(COMMENT, blank).replace(TRAILING_COMMA, blank)
  const isJson = /^\s*(?:\{|\[\s*[{\]]|$)/.test(json)
  if (!isJson && (/\.toml$/i.test(file) || /^\s*\[mcp_servers\b/m.test(text))) return parseToml(text, file)
  if (!isJson && (/\.hcl$/i.test(file) || /^\s*services?\s*=?\s*[{[]/m.test(text))) return parseHcl(text, file)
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
