/** Turns the files of other programs into the file of a watcher. */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { writeUserFile } from '@rollcall/identity/node'
import type { JsonObject } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import { parseFileService, readLargeText, ServiceError } from '@rollcall/watcher/file'
import { callableMembers, hidesTools, joinTwins, pointsAtRollcall } from './callable.ts'
import { type Draft, Reading } from './found.ts'
import { type Entry, Listed } from './listed.ts'
import { type KnownTools, readLocalTools, readRestricted } from './local-tools.ts'
import { findOAuthServers } from './oauth-servers.ts'
import { Output } from './output.ts'
import { readSource } from './read-source.ts'
import { VariableNames } from './variable-names.ts'
import { keepLatest } from './versions.ts'

export interface ImportOptions {
  readonly out: string
  readonly start?: boolean
}

interface Purpose extends Pick<ImportOptions, 'start'> {
  /** Present for `rollcall dev`, which imports again after each change. */
  readonly dev?: {
    /** Of its nodes. */
    readonly ports: readonly number[]
    readonly knownTools: KnownTools
    readonly knownOAuth: Map<string, string>
    /** Returns what tells a callable server from others of its name. */
    readonly idOf: (draft: Draft) => string | undefined
    /** The screen shows the cluster by now, so nobody can be asked. */
    readonly isRepeat: boolean
    /** Gets each reading before it begins. */
    readonly onReading: (reading: Reading) => void
  }
}

export interface Imported {
  readonly text: string
  readonly added: readonly string[]
  /** The same services, each with whether its tools are offered for calls. */
  readonly servers: readonly { readonly draft: Draft; readonly isOffered: boolean }[]
  /** Services that were listed, and have gained their tools. */
  readonly completed: readonly string[]
  readonly leftOut: readonly { readonly name: string; readonly what: string }[]
  /** The secrets that the text refers to. */
  readonly variables: Readonly<Record<string, string>>
}

/** Order of the members in the file. The others follow. */
const FIRST = { name: undefined, id: undefined, url: undefined, connect: undefined, protocol: undefined }
/** Members that a local server tells once it runs. */
const TOLD = ['summary', 'version', 'tools']

export const importToFile = async (
  terminal: Terminal,
  files: readonly string[],
  options: ImportOptions,
): Promise<void> => {
  const out = options.out === '-' ? undefined : terminal.path(options.out, '--out')
  const before = out !== undefined && existsSync(out) ? readLargeText(out) : ''
  const { text, added, completed, leftOut } = await imported(terminal, files, options, {
    text: before,
    file: out === undefined ? '' : resolve(out),
  })
  if (!terminal.json || out === undefined) report(terminal, leftOut)
  if (out === undefined) {
    for (const line of text.trimEnd().split('\n')) terminal.line(line)
    return
  }
  if (added.length + completed.length > 0) replace(out, text)
  terminal.result({
    json: { file: out, added, completed, left_out: leftOut },
    quiet: [...added, ...completed],
    human: [
      `added ${added.length} ${added.length === 1 ? 'service' : 'services'} to ${out}`,
      ...completed.map((name) => `added the tools of ${name}`),
    ],
    notes: existsSync(out) ? [`to register them: rollcall run --file ${options.out}`] : [],
  })
}

const report = (terminal: Terminal, leftOut: Imported['leftOut']): void => {
  for (const { name, what } of leftOut) terminal.printError(`${name}: ${what}`)
}

/** @throws UsageError */
export const imported = async (
  terminal: Terminal,
  files: readonly string[],
  { start = false, dev }: Purpose,
  before: { readonly text: string; readonly file: string },
): Promise<Imported> => {
  const output = new Output(before.text, before.file)
  const names = new VariableNames(before.text, terminal.environment)
  const readings = files.map((file) => new Reading(resolve(terminal.path(file, 'FILE')), terminal.environment, names))
  const isCallable = start && dev !== undefined
  for (const reading of readings) {
    reading.isCallable = isCallable
    dev?.onReading(reading)
  }
  let drafts: readonly Draft[] = []
  for (const reading of readings) drafts = drafts.concat(await readSource(reading))
  keepLatest(drafts)
  const isKept = (draft: Draft): boolean => draft.skipped === undefined
  const validate = (draft: Draft): void => {
    // The watcher of `dev` gets the secrets, and would refuse its whole file for one that is no valid URL or header.
    draft.skipped ??= problemOf(output.before.withDefaults(entryOf(draft)), dev === undefined ? {} : draft.secrets)
  }
  const listed = await Listed.of(output, terminal.environment)
  const toolless = new Map<Draft, Entry>()
  const claimed = new Set<Entry>()
  if (isCallable) joinTwins(drafts)
  for (const draft of drafts) {
    if (dev !== undefined && pointsAtRollcall(draft, dev.ports)) draft.skipped ??= 'it is rollcall itself'
    if (isCallable && draft.withheld !== undefined) draft.skipped ??= `${draft.withheld}; leave it in the editor`
    validate(draft)
    if (!isKept(draft)) continue
    const entry = listed.find(draft)
    if (entry === undefined && isCallable) draft.members.id ??= dev.idOf(draft)
    if (entry === undefined) listed.add(draft)
    else if (draft.program !== undefined && !claimed.has(entry) && lacksTools(entry, output)) {
      toolless.set(draft, entry)
      claimed.add(entry)
    } else draft.skipped = 'it is already in the file; remove its entry to import it again'
  }
  if (isCallable) await readRestricted(terminal, drafts.filter(isKept).filter(hidesTools), dev.knownTools)
  else await readLocalTools(terminal, drafts.filter(isKept), start || (dev?.isRepeat ? false : undefined))
  drafts.forEach(validate)
  const added = drafts.filter((draft) => isKept(draft) && !toolless.has(draft))
  const withOAuth = isCallable ? await findOAuthServers(terminal, added, dev.knownOAuth) : undefined
  const servers = added.map((draft) => {
    const further = isCallable ? callableMembers(draft, withOAuth?.get(draft)) : {}
    output.add({ ...entryOf(draft), ...further }, draft.identity === undefined ? undefined : draft)
    return { draft, isOffered: Boolean(further.callable) }
  })
  const completed = [...toolless].filter(([draft]) => isKept(draft) && draft.members.tools !== undefined)
  for (const [draft, { key = '', written }] of completed) {
    const told = Object.entries(entryOf(draft)).filter(([member]) => TOLD.includes(member))
    output.change(key, Object.fromEntries(told.filter(([member]) => (written[member] ?? null) === null)))
  }
  return {
    text: output.text(),
    added: added.map(({ name }) => name),
    servers,
    completed: completed.map(([{ name }]) => name),
    leftOut: [
      ...drafts.flatMap(({ name, skipped, notes }) =>
        (skipped === undefined ? notes : [`left out, because ${skipped}`]).map((what) => ({ name, what })),
      ),
      ...readings.flatMap(({ file, notes }) => Array.from(notes, (what) => ({ name: file, what }))),
    ],
    variables: Object.fromEntries(added.flatMap(({ secrets }) => Object.entries(secrets))),
  }
}

const entryOf = ({ name, members }: Draft): JsonObject => JSON.parse(JSON.stringify({ ...FIRST, ...members, name }))

const lacksTools = ({ key, written }: Entry, output: Output): boolean =>
  key !== undefined && written.transport === 'stdio' && (written.tools ?? null) === null && output.canChange(key)

const problemOf = (entry: JsonObject, environment: Readonly<Record<string, string>>): string | undefined => {
  try {
    parseFileService(entry, {}, { folder: '', environment, mayStart: false })
    return undefined
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error
    return error.message
  }
}

const replace = (path: string, text: string): void => {
  try {
    writeUserFile(path, text)
  } catch (cause) {
    throw new Error(`cannot write ${path}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
  }
}
