/** What the rules let one caller do at one instance (Q4). The node derives it, and sends it to the watcher with each request. */
import { isJsonObject, type Json, textsIn } from './canonical-json.ts'
import { looseName } from './mcp-message.ts'
import { sha256 } from './sha256.ts'
import { base16, utf8 } from './text.ts'

/** `*` in the pattern stands for any characters. */
export const matchesPattern = (pattern: string, text: string): boolean => {
  const [first = '', ...middle] = pattern.split('*')
  const last = middle.pop()
  if (last === undefined) return text === pattern
  if (!text.startsWith(first)) return false
  let end = first.length
  for (const part of middle) {
    const found = text.indexOf(part, end)
    if (found < 0) return false
    end = found + part.length
  }
  return text.slice(end).endsWith(last)
}

class Patterns {
  readonly #all: ReadonlySet<string>
  readonly #wild: readonly string[]

  constructor(patterns: readonly string[]) {
    this.#all = new Set(patterns)
    this.#wild = patterns.filter((pattern) => pattern.includes('*'))
  }

  has(name: string): boolean {
    return this.#all.has(name) || this.#wild.some((pattern) => matchesPattern(pattern, name))
  }
}

export interface PermitJson {
  /** Patterns of the allowed tools. Absent if the caller may use the whole service. */
  readonly only?: readonly string[] | undefined
  /** Patterns of the disabled tools. */
  readonly except?: readonly string[] | undefined
  /** Fingerprints of tools and texts. Absent unless the cluster requires approval. */
  readonly approved?: readonly string[] | undefined
}

export type ToolVerdict = 'passes' | 'not_allowed' | 'disabled' | 'not_approved'

export class Permit {
  readonly json: PermitJson
  readonly #only: Patterns | undefined
  readonly #except: Patterns | undefined
  readonly #approved: ReadonlySet<string> | undefined

  constructor(json: PermitJson) {
    this.json = json
    this.#only = json.only && new Patterns(json.only)
    this.#except = json.except && new Patterns(json.except.map(spelling))
    this.#approved = json.approved && new Set(json.approved)
  }

  /** Prompts and resources are only for such callers. */
  get isWhole(): boolean {
    return this.#only === undefined
  }

  get needsApproval(): boolean {
    return this.#approved !== undefined
  }

  /** @param fingerprint is called only under approval. It returns undefined if the definition is unknown. */
  verdict(tool: string, fingerprint: () => string | undefined): ToolVerdict {
    if (this.#only?.has(tool) === false) return 'not_allowed'
    if (this.#except?.has(spelling(tool))) return 'disabled'
    return this.#approved?.has(fingerprint() ?? '') === false ? 'not_approved' : 'passes'
  }

  /** Returns true if a model may read this text of the server, such as its instructions. */
  shows(text: string): boolean {
    return this.#approved === undefined || text === '' || this.#approved.has(fingerprintOfText(text))
  }
}

/** A lenient server may run `delete_account` for `Delete_Account `. */
export const spelling = (tool: string): string => looseName(tool).trim()

/** Never equal to that of a tool, which hashes a JSON object. */
export const fingerprintOfText = (text: string): string => base16(sha256(utf8(`text\n${text}`)))

export const permitIn = (value: Json | undefined): PermitJson | undefined => {
  if (!isJsonObject(value)) return undefined
  const listed = (member: Json | undefined): readonly string[] | undefined =>
    member === undefined ? undefined : textsIn(member)
  return { only: listed(value.only), except: listed(value.except), approved: listed(value.approved) }
}
