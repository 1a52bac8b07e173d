/** Turns the files of other programs into the file of a watcher. */
import { existsSync, realpathSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { foldText, type JsonObject } from '@rollcall/protocol'
import { keyOf, parseService, parseServicesFile, readLargeText, ServiceError } from '@rollcall/watcher/file'
import { isMap, isSeq, parseDocument } from 'yaml'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { Draft, textIn } from './found.ts'
import { readLocalTools } from './local-tools.ts'
import { readSource } from './read-source.ts'

export interface ImportOptions {
  readonly out: string
  readonly start?: boolean
}

interface Imported {
  readonly text: string
  readonly added: readonly string[]
  readonly leftOut: readonly { readonly name: string; readonly what: string }[]
  /** The secrets that the text refers to. */
  readonly variables: Readonly<Record<string, string>>
}

const EMPTY = '# Services for `rollcall run --file`, which follows changes of this file.\nservices: []\n'
/** Order of the members in the file. The others follow. */
const FIRST = { name: undefined, id: undefined, url: undefined, connect: undefined, protocol: undefined }

export const importToFile = async (
  context: Context,
  files: readonly string[],
  options: ImportOptions,
): Promise<void> => {
  const out = options.out === '-' ? undefined : context.path(options.out, '--out')
  const before = out !== undefined && existsSync(out) ? readLargeText(out) : ''
  const { text, added, leftOut } = await imported(context, files, options, { text: before, file: out ?? '' })
  if (!context.json || out === undefined) report(context, leftOut)
  if (out === undefined) {
    for (const line of text.trimEnd().split('\n')) context.line(line)
    return
  }
  if (added.length > 0) replace(out, text)
  context.result({
    json: { file: out, added, left_out: leftOut },
    quiet: added,
    human: [`added ${added.length} ${added.length === 1 ? 'service' : 'services'} to ${out}`],
    notes: existsSync(out) ? [`to list them: rollcall run --file ${options.out}`] : [],
  })
}

/** The watcher of `rollcall dev` gets the secrets as variables. */
export const importForDev = async (
  context: Context,
  files: readonly string[],
  options: Pick<ImportOptions, 'start'>,
): Promise<Imported> => {
  const result = await imported(context, files, options, { text: '', file: '' })
  const given = Object.keys(result.variables)
  report(
    context,
    result.leftOut.filter(({ what }) => !given.some((name) => what.endsWith(` ${name}`))),
  )
  if (result.added.length === 0) throw new UsageError(`found no service to list in ${files.join(', ')}.`)
  return result
}

const report = (context: Context, leftOut: Imported['leftOut']): void => {
  for (const { name, what } of leftOut) context.printError(`${name}: ${what}`)
}

const imported = async (
  context: Context,
  files: readonly string[],
  { start = false }: Pick<ImportOptions, 'start'>,
  before: { readonly text: string; readonly file: string },
): Promise<Imported> => {
  const text = before.text.trim() === '' ? EMPTY : before.text
  const listed = parseServicesFile(text, before.file).entries.map(({ written }) => written)
  const variables = new Set(Array.from(text.matchAll(/\$\{(\w+)/g), ([, name = '']) => name))
  const drafts: Draft[] = []
  for (const file of files)
    drafts.push(
      ...(await readSource(context.path(file, 'FILE'), (name) => new Draft(name, variables), context.environment)),
    )
  const entryOf = ({ name, members }: Draft): JsonObject => JSON.parse(JSON.stringify({ ...FIRST, ...members, name }))
  const isKept = (draft: Draft): boolean => draft.skipped === undefined
  const validate = (draft: Draft): void => {
    draft.skipped ??= problemOf(entryOf(draft))
  }
  for (const draft of drafts) {
    validate(draft)
    if (isKept(draft)) place(draft, listed)
    if (isKept(draft)) listed.push(entryOf(draft))
  }
  await readLocalTools(context, drafts.filter(isKept), start)
  drafts.forEach(validate)
  const kept = drafts.filter(isKept)
  return {
    text: withEntries(text, kept.map(entryOf)),
    added: kept.map(({ name }) => name),
    leftOut: drafts.flatMap(({ name, skipped, notes }) =>
      (skipped === undefined ? notes : [`left out, because ${skipped}`]).map((what) => ({ name, what })),
    ),
    variables: Object.assign({}, ...kept.map(({ secrets }) => secrets)),
  }
}

const problemOf = (entry: JsonObject): string | undefined => {
  try {
    parseService(entry, {})
    return undefined
  } catch (error) {
    if (!(error instanceof ServiceError)) throw error
    return error.message
  }
}

/** Skips a service that is listed, and gives an id to another one of the same name. */
const place = (draft: Draft, listed: readonly JsonObject[]): void => {
  const { name, members } = draft
  const namesakes = listed.filter((entry) => foldText(String(entry.name)) === foldText(name))
  const isSame = ({ url, id }: JsonObject): boolean =>
    url === members.url && (members.id === undefined || id === members.id)
  if (namesakes.some(isSame)) draft.skipped = 'it is already listed; remove its entry to import it again'
  const taken = new Set(namesakes.map(({ id }) => keyOf({ name, id: textIn(id) ?? '' })))
  for (let number = 2; taken.has(keyOf({ name, id: textIn(members.id) ?? '' })); number++) members.id = String(number)
}

/** Keeps the entries and comments of the text. */
const withEntries = (text: string, entries: readonly JsonObject[]): string => {
  const document = parseDocument(text, { merge: true })
  const services = document.get('services')
  if (!isSeq(services) && !isMap(services)) throw new UsageError('cannot add to services, because it is an alias.')
  services.flow &&= entries.length === 0
  for (const entry of entries) {
    if (isSeq(services)) services.add(document.createNode(entry))
    else services.set(document.createNode([entry.name, entry.id ?? []].flat().join(' ')), document.createNode(entry))
  }
  return document.toString({ lineWidth: 0 })
}

/** A watcher never sees half of the file. */
const replace = (path: string, text: string): void => {
  const target = existsSync(path) ? realpathSync(path) : path
  const temporary = `${target}.${process.pid}.tmp`
  try {
    writeFileSync(temporary, text, existsSync(target) ? { mode: statSync(target).mode } : {})
    renameSync(temporary, target)
  } catch (cause) {
    throw new Error(`cannot write ${path}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
  }
}
