/** What the readers of the formats have in common. */

import type { EditorName } from '@rollcall/known-editors'
import { cutText, type Json, type JsonObject, LIMITS } from '@rollcall/protocol'
import type { Environment } from '@rollcall/terminal'
import type { VariableNames } from './variable-names.ts'

const RULE_CHARS_MAX = 120

/** A local MCP server. Its words and variables may be secret, and are never written. */
export interface Program {
  readonly command: readonly string[]
  readonly environment: Environment
  readonly folder: string
  /** Variables whose value only the editor knows, such as an input, and that the shell does not set either. */
  readonly unset: readonly string[]
}

/** One version of a server in an MCP registry. */
export interface Release {
  readonly name: string
  readonly version: string
  readonly isLatest: Json | undefined
  readonly publishedAt: string
}

export interface Origin {
  /** Absolute. */
  readonly file: string
  /** The folder of a project of Claude Code. */
  readonly project: string | undefined
}

/** One file while it is read. */
export class Reading {
  /** Absolute. */
  readonly file: string
  readonly environment: Environment
  /** Sentences about the whole file. */
  readonly notes = new Set<string>()
  /** The other paths on which the result depends, also those that do not exist. */
  readonly consulted = new Set<string>()
  /** Returns the servers to read in place of those that a table in the file of an editor has. */
  serversOf: (written: JsonObject, project: string | undefined) => JsonObject = (written) => written
  /** Its servers will take calls, so whatever restricts them in the editor must go on doing so. */
  isCallable = false
  readonly #names: VariableNames

  constructor(file: string, environment: Environment, names: VariableNames) {
    this.file = file
    this.environment = environment
    this.#names = names
  }

  draft(name: string): Draft {
    return new Draft(name, this.file, this.#names)
  }
}

/** One service while it is read. */
export class Draft implements Origin {
  readonly name: string
  readonly file: string
  project: string | undefined
  editor: EditorName | undefined
  /** Members for the file of the watcher. */
  readonly members: Record<string, Json | undefined> = {}
  /** What was left out, as sentences without a secret. */
  readonly notes: string[] = []
  /** Values of the variables that stand for secrets. */
  readonly secrets: Record<string, string> = {}
  program: Program | undefined
  /** As which client the editor logs in. */
  oauthClient:
    | { readonly id: string; readonly secret: string | undefined; readonly scopes: readonly string[] }
    | undefined
  /** The editor shows only these tools, and none of the hidden ones. */
  onlyTools: readonly string[] | undefined
  readonly hidden: ((tool: string) => boolean)[] = []
  /** The same server in further files, if it is made callable. */
  readonly twins: Draft[] = []
  /** Why none of its tools may be offered. */
  withheld: string | undefined
  release: Release | undefined
  /** Tells servers of equal name and `url` apart. It may be secret, and is never written. */
  identity: string | undefined
  /** Why the whole service is left out. */
  skipped: string | undefined
  readonly #names: VariableNames

  constructor(name: string, file: string, names: VariableNames) {
    this.name = cutText(name.trim(), LIMITS.nameCharsMax)
    this.file = file
    this.#names = names
    if (this.name !== name.trim())
      this.notes.push(`left out the end of a name of over ${LIMITS.nameCharsMax} characters`)
  }

  /** Returns a reference to a new variable that stands for a value. */
  variableFor(what: string, suffix: string, value: string | undefined): string {
    const name = this.#names.next(`${this.name.slice(this.name.lastIndexOf('/') + 1)}_${suffix}`, value)
    if (value !== undefined) this.secrets[name] = value
    this.notes.push(`left out ${what}; the watcher reads it from ${name}`)
    return `\${${name}}`
  }

  offers(tool: string): boolean {
    return !this.hidden.some((hides) => hides(tool)) && this.onlyTools?.includes(tool) !== false
  }

  showOnly(tools: readonly string[]): void {
    if (!tools.includes('*')) this.onlyTools = tools.filter((tool) => this.onlyTools?.includes(tool) !== false)
  }

  withhold(rule: string, where: string): void {
    this.withheld ??= `rollcall cannot apply ${cutText(rule, RULE_CHARS_MAX)} in ${where}`
  }

  noteUnread(unread: readonly string[]): void {
    if (unread.length > 0) this.notes.push(`left out ${unread.join(', ')}`)
  }
}

export { objectIn, objectsIn, textIn, wordsIn } from '@rollcall/known-editors'
