/** What the readers of the formats have in common. */
import { cutText, isJsonObject, type Json, type JsonObject, LIMITS } from '@rollcall/protocol'

/** A local MCP server. Its words and variables may be secret, and are never written. */
export interface Program {
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly folder: string | undefined
}

/** One service while it is read. */
export class Draft {
  readonly name: string
  /** Members for the file of the watcher. */
  readonly members: Record<string, Json | undefined> = {}
  /** What was left out, as sentences without a secret. */
  readonly notes: string[] = []
  /** Values of the variables that stand for secrets. */
  readonly secrets: Record<string, string> = {}
  program: Program | undefined
  /** Why the whole service is left out. */
  skipped: string | undefined
  readonly #variables: Set<string>

  /** @param variables names that other services use. */
  constructor(name: string, variables: Set<string>) {
    this.name = cutText(name.trim(), LIMITS.nameCharsMax)
    this.#variables = variables
    if (this.name !== name.trim())
      this.notes.push(`left out the end of a name of over ${LIMITS.nameCharsMax} characters`)
  }

  /** Returns a reference to a new variable that stands for a value. */
  variableFor(what: string, suffix: string, value: string | undefined): string {
    const stem = `${this.name.replace(/^.*\//, '')}_${suffix}`
      .toUpperCase()
      .replace(/[^A-Z0-9]+/g, '_')
      .replace(/^(?=[\d_])_?/, 'SERVICE_')
    let name = stem
    for (let number = 2; this.#variables.has(name); number++) name = `${stem}_${number}`
    this.#variables.add(name)
    if (value !== undefined) this.secrets[name] = value
    this.notes.push(`left out ${what}; the watcher reads it from ${name}`)
    return `\${${name}}`
  }

  noteUnread(source: JsonObject, read: readonly string[]): void {
    const unread = Object.keys(source).filter((member) => !read.includes(member))
    if (unread.length > 0) this.notes.push(`left out ${unread.join(', ')}`)
  }
}

export type NewDraft = (name: string) => Draft

export const objectIn = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {})

/** Also accepts one object in the place of a list. */
export const objectsIn = (value: Json | undefined): readonly JsonObject[] => [value].flat().filter(isJsonObject)

export const textIn = (value: Json | undefined): string | undefined =>
  value === undefined || typeof value === 'object' ? undefined : String(value).trim() || undefined

export const wordsIn = (value: Json | undefined): readonly string[] =>
  (Array.isArray(value) ? value : []).flatMap((word: Json) => (typeof word === 'object' ? [] : [String(word)]))
