/** Which tools and texts of one service pass for one caller (Q4, Q5). The node derives it, and the watcher filters lists by it. */
import { base16, matchesPattern, type PermitJson, sha256, spelling, utf8 } from '@rollcall/protocol'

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

export type ToolVerdict = 'passes' | 'not_selected' | 'not_allowed' | 'disabled' | 'not_approved'

export class Permit {
  readonly ok = true
  readonly #json: PermitJson
  readonly #selected: readonly string[] | undefined
  readonly #only: Patterns | undefined
  readonly #except: Patterns | undefined
  readonly #approved: ReadonlySet<string> | undefined

  /** @param selected patterns of the tools to which the caller's token is limited, unless it has the whole service. */
  constructor(json: PermitJson, selected?: readonly string[]) {
    this.#json = json
    this.#selected = selected
    this.#only = json.only && new Patterns(json.only)
    this.#except = json.except && new Patterns(json.except.map(spelling))
    this.#approved = json.approved && new Set(json.approved)
  }

  /** Prompts, resources and the relay are only for such callers. */
  get isWhole(): boolean {
    return this.#only === undefined && this.#selected === undefined
  }

  /** The fingerprints of what is approved. Undefined unless the cluster requires approval. */
  get approved(): readonly string[] | undefined {
    return this.#json.approved
  }

  /** @param fingerprint is called only under approval. It returns undefined if the definition is unknown. */
  verdict(tool: string, fingerprint: () => string | undefined): ToolVerdict {
    if (this.#selected?.some((pattern) => matchesPattern(pattern, tool)) === false) return 'not_selected'
    if (this.#only?.has(tool) === false) return 'not_allowed'
    if (this.#except?.has(spelling(tool))) return 'disabled'
    return this.#approved?.has(fingerprint() ?? '') === false ? 'not_approved' : 'passes'
  }

  /** Returns true if a model may read this text of the server, such as its instructions. */
  shows(text: string): boolean {
    return this.#approved === undefined || text === '' || this.#approved.has(fingerprintOfText(text))
  }

  /**
   * Returns what the watcher gets. That has one list of allowed tools, for the rules and the selection together.
   * @param registered returns the tools of the instance. They stand in for what two patterns such as `get_*` and `*_id` share.
   */
  forWatcher(registered: () => Iterable<string>): PermitJson {
    const { only } = this.#json
    if (this.#selected === undefined) return this.#json
    if (only === undefined) return { ...this.#json, only: this.#selected }
    const selected = new Patterns(this.#selected)
    const candidates = new Set([...only, ...this.#selected, ...registered()])
    return { ...this.#json, only: [...candidates].filter((one) => selected.has(one) && this.#only?.has(one)) }
  }
}

/** Never equal to that of a tool, which hashes a JSON object. */
export const fingerprintOfText = (text: string): string => base16(sha256(utf8(`text\n${text}`)))
