/** What `rollcall dev --import --start` tells about the imported servers: which work, which fail and why, and the editor's entries. */
import { basename } from 'node:path'
import type { Service } from '@rollcall/client'
import {
  copyOf,
  type Draft,
  type Imported,
  lacksTools,
  listedNameOf,
  originalOf,
  textIfReadable,
} from '@rollcall/editors/import'
import { EDITORS, type EditorName, entryLines, serviceUrlOf } from '@rollcall/known-editors'
import { causeOf, cutText, serviceNameOf } from '@rollcall/protocol'
import { shellQuote, terminalLine } from '@rollcall/terminal'
import { logPrefixOf } from '@rollcall/watcher/file'
import { TEAM } from './files.ts'
import { LISTED_MS } from './listing.ts'
import { isOfThisStart, type Reported } from './view.ts'

interface ReportInit {
  readonly url: string
  readonly token: string
  readonly tokenFile: string
  readonly watcherLog: string
  readonly startedAtMs: number
}

interface Seen {
  readonly services: readonly Service[]
  readonly entities: readonly Reported[]
}

/** A server without either is still starting. */
interface Outcome {
  readonly draft: Draft
  readonly works?: true
  readonly trouble?: string
}

const TUNNEL_ROUNDS = 15
const LAST_LINES = 3
const LINE_CHARS_MAX = 200
const ADVICE_CHARS_MAX = 600
/** Servers that work on the files or the browser of one person. */
const PERSONAL =
  /server-filesystem|mcp-server-git\b(?!-)|desktop-commander|playwright|puppeteer|chrome-devtools|browser-?(?:mcp|use|tools)|selenium/i

export const serviceOf = (draft: Draft): string => serviceNameOf(TEAM, listedNameOf(draft))

/** Files that belong to no editor get the form that most editors take. */
const editorOf = (draft: Draft | undefined): EditorName => draft?.editor ?? 'claude-code'

const troubleOf = (
  draft: Draft,
  { reason, cause }: NonNullable<Service['calls']>,
  { url, tokenFile }: ReportInit,
): string => {
  const { name, file, members } = draft
  if (
    reason === 'login_awaited' ||
    (reason === 'login_refused' && members.headers === undefined && members.connect === undefined)
  )
    return `${name} waits for your login. In another terminal, run: npx rollcall login ${TEAM}/${serviceOf(draft)} --token-file ${shellQuote(tokenFile)} --registry ${url}`
  if (reason === 'login_refused')
    return `${name} does not work: it refuses its login (HTTP 401 or 403). Correct its header in ${basename(file)}`
  if (reason !== 'login_missing') return `${name} does not work: ${cause}`
  return members.headers === undefined
    ? `leave ${name} in the editor: it wants a login, and names no provider for OAuth`
    : `${name} does not work: it wants a login, and the environment variable for its header is not set`
}

const MODEL_ADVICE =
  'For a better search, run `npm install --ignore-scripts onnxruntime-node` and start with ROLLCALL_SEARCH_MODEL=Xenova/all-MiniLM-L6-v2'

const personalLines = (drafts: readonly Draft[]): readonly string[] => {
  const names = drafts.filter(({ program }) => PERSONAL.test(program?.command.join(' ') ?? '')).map(({ name }) => name)
  if (names.length === 0) return []
  return [
    `After this trial, ${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} better left in the editor: nobody shares your own files or browser.`,
  ]
}

export class EditorReport {
  readonly #init: ReportInit
  readonly #waitsUntilMs = Date.now() + LISTED_MS
  /** What was last said about each service. */
  readonly #troubles = new Map<string, string>()
  readonly #withEntry = new Set<string>()
  #roundsWithoutTunnel = 0
  /** The entries are printed together, once every server works or has failed. */
  isWaiting = true

  constructor(init: ReportInit) {
    this.#init = init
  }

  /** Returns what is new. */
  linesFor({ servers }: Imported, seen: Seen): readonly string[] {
    const outcomes = servers
      .filter(({ isOffered, draft }) => isOffered || lacksTools(draft))
      .map(({ draft }) => this.#outcomeOf(draft, seen))
    const lines = [...outcomes.flatMap((outcome) => this.#troubleLines(outcome)), ...this.#tunnelLines(seen)]
    const late = outcomes
      .filter(({ works, trouble }) => (works ?? trouble) === undefined)
      .map(({ draft }) => draft.name)
    if (this.isWaiting && late.length > 0 && Date.now() < this.#waitsUntilMs) return lines.map(terminalLine)
    const fresh = outcomes
      .filter(({ works, draft }) => works && !this.#withEntry.has(serviceOf(draft)))
      .map(({ draft }) => draft)
    if (this.isWaiting && late.length > 0) lines.push(`still starting: ${late.join(', ')}`)
    this.isWaiting = false
    if (fresh.length === 0) return lines.map(terminalLine)
    const isFirst = this.#withEntry.size === 0
    for (const draft of fresh) this.#withEntry.add(serviceOf(draft))
    const count = isFirst ? `${fresh.length} of ${servers.length} servers work. ` : ''
    return [
      ...lines,
      ...this.#entryLines(fresh, count),
      ...personalLines(fresh),
      ...(isFirst ? this.#lastLines(fresh) : []),
    ].map(terminalLine)
  }

  #outcomeOf(draft: Draft, { services, entities }: Seen): Outcome {
    const name = serviceOf(draft)
    const { state, calls } = services.find((one) => one.name === name) ?? {}
    // What an earlier start has left says nothing about this one.
    const entity = entities.find((one) => one.name === name && isOfThisStart(one, this.#init.startedAtMs))
    if (entity?.failure !== undefined && entity.failure !== causeOf('no_heartbeat'))
      return { draft, trouble: `${draft.name} does not work: ${entity.failure}; see ${this.#init.watcherLog}` }
    if (state !== 'healthy' || calls === undefined || calls.reason === 'no_tunnel') return { draft }
    return calls.callable ? { draft, works: true } : { draft, trouble: troubleOf(draft, calls, this.#init) }
  }

  /** A tunnel is also missing for a moment after each start of a node. */
  #tunnelLines({ services }: Seen): readonly string[] {
    this.#roundsWithoutTunnel = services.some(({ calls }) => calls?.reason === 'no_tunnel')
      ? this.#roundsWithoutTunnel + 1
      : 0
    return this.#roundsWithoutTunnel === TUNNEL_ROUNDS
      ? [
          `calls cannot reach the servers, perhaps because a token was revoked; see ${this.#init.watcherLog}. A restart of this command creates a new token`,
        ]
      : []
  }

  #troubleLines({ draft, works, trouble }: Outcome): string[] {
    const name = serviceOf(draft)
    if (works && this.#troubles.delete(name) && this.#withEntry.has(name)) return [`${draft.name} works again`]
    if (trouble === undefined || this.#troubles.get(name) === trouble) return []
    this.#troubles.set(name, trouble)
    const lines = (textIfReadable(this.#init.watcherLog) ?? '').split('\n')
    const output = this.#outputOf(draft, lines).map((line) => `  | ${cutText(line, LINE_CHARS_MAX)}`)
    return [trouble, ...output, ...this.#adviceOn(draft, lines).map((line) => `  ${cutText(line, ADVICE_CHARS_MAX)}`)]
  }

  /** Returns what the watcher tells only its log, because it names variables or paths. */
  #adviceOn(draft: Draft, lines: readonly string[]): readonly string[] {
    const id = draft.members.id === undefined ? '' : ` (${draft.members.id})`
    const starts = [serviceOf(draft), listedNameOf(draft)].map((name) => `rollcall: ${name}${id}: `)
    const own = lines.flatMap((line) =>
      starts.flatMap((start) => (line.startsWith(start) ? line.slice(start.length) : [])),
    )
    return own.filter((line) => /^(?:if it needs an environment variable|it is not offered)/.test(line)).slice(-1)
  }

  /** Returns the last lines that a server has printed. A stack trace would hide the one that names the error. */
  #outputOf(draft: Draft, log: readonly string[]): readonly string[] {
    const prefix = logPrefixOf([listedNameOf(draft), draft.members.id ?? ''].join(' ').trim())
    const lines = log.filter((line) => line.startsWith(prefix))
    const telling = lines.map((line) => line.slice(prefix.length)).filter((line) => /^(?!Node\.js v)[^\s}]/.test(line))
    return [...new Set(telling.reverse())].slice(0, LAST_LINES).reverse()
  }

  #entryLines(drafts: readonly Draft[], count: string): readonly string[] {
    const { url, token } = this.#init
    const urls = new Map(
      drafts.flatMap((draft) =>
        [draft, ...draft.twins].map((one) => [one, serviceUrlOf(url, TEAM, serviceOf(draft))] as const),
      ),
    )
    return [...new Set([...urls.keys()].map(({ file }) => file))].flatMap((file, at) => {
      const own = [...urls.keys()].filter((draft) => draft.file === file)
      const servers = own.map((draft) => ({ name: draft.name, url: urls.get(draft) ?? '' }))
      const place =
        own[0]?.editor === undefined
          ? 'in your editor'
          : `in ${basename(originalOf(file))} of ${EDITORS[own[0].editor].title}`
      const what = own.length === 1 ? `${own[0]?.name} before you share it` : 'a server that you plan to share'
      return [
        `${at === 0 ? count : ''}To try ${what}, temporarily swap its entry ${place} for the one below. The name is the same, so your permissions still match:`,
        ...entryLines(editorOf(own[0]), servers, { by: 'token', token }),
      ]
    })
  }

  #lastLines(drafts: readonly Draft[]): readonly string[] {
    const { url, token } = this.#init
    const original = drafts.map(({ file }) => file).find((file) => originalOf(file) === file)
    const editors = [...new Set(drafts.map(editorOf))]
    const copy = original === undefined ? '' : basename(copyOf(original))
    return [
      ...editors.flatMap((editor) => [
        `Or use one entry${editors.length > 1 ? ` in ${EDITORS[editor].title}` : ''}, with which the model finds and calls all tools:`,
        ...entryLines(editor, [{ name: 'rollcall', url: `${url}/mcp` }], { by: 'token', token }),
      ]),
      'Keep the token out of git: `rollcall connect` prints entries that read it from an environment variable.',
      original === undefined
        ? 'Keep the copy: each start reads it, and its changes apply at once.'
        : `If ${basename(original)} is the editor's own file, first import a copy, such as ${copy}: each start reads it.`,
      ...(process.env.ROLLCALL_SEARCH_MODEL ? [] : [MODEL_ADVICE]),
    ]
  }
}
