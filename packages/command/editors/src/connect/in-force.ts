/** Finds out whether an editor uses our entries. It also reads the files of projects and of the administrator, which often win. */
import { isDeepStrictEqual } from 'node:util'
import { EDITORS, type EditorName, REACHING } from '@rollcall/known-editors'
import { isJsonObject, type Json, type JsonObject, objectAt } from '@rollcall/protocol'
import { shellQuote } from '@rollcall/terminal'
import { EditorFiles, type Found, type Installation } from './layers.ts'

/** Why an editor does not use an entry. */
export type Obstacle = {
  readonly file: string
  readonly cause: string
  readonly remedy: string
}

/** One of our entries, for an editor that starts in one folder. */
interface Question {
  readonly editor: EditorName
  readonly name: string
  readonly ours: JsonObject
  readonly file: string
  readonly layers: readonly Found[]
  /** The files with lists of servers. */
  readonly settings: readonly Found[]
}

/** Returns nothing if the entries with these names are in force, in the working directory and in all projects of the editor. */
export const obstaclesTo = (installation: Installation, names: readonly string[]): readonly Obstacle[] => {
  const { editor, file, workingFolder } = installation
  const { layers, switches } = EDITORS[editor]
  const files = new EditorFiles(installation)
  const questionsIn = (folder: string): readonly Question[] => {
    const found = { layers: files.find(layers, folder), settings: files.find(switches?.in ?? [], folder) }
    const table = objectAt(files.contentOf(file), EDITORS[editor].table)
    return names.map((name) => ({ editor, name, ours: objectAt(table, name), file, ...found }))
  }
  const here = questionsIn(workingFolder)
  const unread = [...files.unreadable].map(([path, cause]) => ({ file: path, cause, remedy: 'correct that file' }))
  if (files.unreadable.has(file)) return unread
  // In another project, a server that is turned off is the person's choice, and a broken file is no matter for this command.
  const all = [
    ...unread,
    ...here.flatMap((question) => [...rivalsOf(question), ...switchedOff(question), ...listedOut(question)]),
    ...files.otherProjects.flatMap(questionsIn).flatMap(rivalsOf),
  ]
  return [...new Map(all.map((one) => [one.cause, one])).values()]
}

const entryIn = ({ editor, name }: Question, { layer, content }: Found): JsonObject | undefined => {
  const table = objectAt(content, layer.table ?? EDITORS[editor].table)
  return Object.hasOwn(table, name) ? objectAt(table, name) : undefined
}

const placeOf = ({ layer, path, folder }: Found): string =>
  layer.isPerProject ? `${path} for the project ${folder}` : path

/** Returns the layers with an entry of our name, the strongest first, and the position of ours among them. */
const entriesOf = (question: Question) => {
  const { name, file, settings } = question
  const isPassedOver = ({ layer: { unless } }: Found): boolean =>
    unless !== undefined && settings.some(({ content }) => listAt(content, unless)?.includes(name))
  const isOurs = ({ layer, path }: Found): boolean => path === file && !layer.isPerProject
  const entries = question.layers.flatMap((found) => {
    const entry = entryIn(question, found)
    return entry === undefined || (isPassedOver(found) && !isOurs(found)) ? [] : [{ found, entry }]
  })
  return { entries, ownAt: entries.findIndex(({ found }) => isOurs(found)) }
}

const rivalsOf = (question: Question): readonly Obstacle[] => {
  const { editor, name, ours, layers } = question
  const exclusive = layers.find(({ layer, path }) => layer.isExclusive && path !== question.file)
  if (exclusive !== undefined) {
    const cause = `it takes servers only from ${exclusive.path}`
    return [{ file: exclusive.path, cause, remedy: 'ask your administrator to add rollcall there' }]
  }
  const { merges } = EDITORS[editor]
  const { entries, ownAt } = entriesOf(question)
  if (ownAt < 0)
    return [
      { file: question.file, cause: `it does not read that entry in ${question.file}`, remedy: 'leave out --file' },
    ]
  return entries.flatMap(({ found, entry }, at) => {
    const differing = REACHING.filter((member) => !isDeepStrictEqual(entry[member], ours[member]))
    const isStronger = at < ownAt
    const mixed = differing.filter((member) => member in entry && (isStronger || !(member in ours)))
    if (merges ? mixed.length === 0 : !isStronger || differing.length === 0) return []
    const effect = merges ? `mixes its ${mixed.join(' and ')} into the new one` : 'comes first'
    const cause = `the entry ${name} in ${placeOf(found)} ${effect}`
    return [{ file: found.path, cause, remedy: removalOf(found, name) }]
  })
}

const removalOf = ({ layer, folder }: Found, name: string): string => {
  if (layer.in === 'system') return 'ask your administrator to remove it'
  if (layer.remove === undefined) return 'remove it from that file'
  return `run \`${layer.remove.replace('NAME', shellQuote(name))}\` in ${folder}`
}

const OFF = { enabled: false, disabled: true }

/** Finds a member of the entry that turns it off. */
const switchedOff = (question: Question): readonly Obstacle[] => {
  const { entries } = entriesOf(question)
  const counted = EDITORS[question.editor].merges ? entries : entries.slice(0, 1)
  return Object.entries(OFF).flatMap(([member, off]) => {
    const { found, entry } = counted.find((one) => member in one.entry) ?? {}
    if (found === undefined || entry?.[member] !== off) return []
    const cause = `the entry ${question.name} in ${placeOf(found)} has ${member} set to ${off}`
    return [{ file: found.path, cause, remedy: 'remove that setting' }]
  })
}

/** Finds a list of servers that turns the entry off. */
const listedOut = ({ editor, name, ours, settings }: Question): readonly Obstacle[] => {
  const { switches } = EDITORS[editor]
  if (switches === undefined) return []
  const { never, only } = switches
  const command = [ours.command, ours.args].flat()
  const isOurs = (item: Json): boolean =>
    isJsonObject(item) ? item.serverName === name || isDeepStrictEqual(item.serverCommand, command) : item === name
  const obstacle = (found: Found, cause: string, step: string): Obstacle => ({
    file: found.path,
    cause,
    remedy: found.layer.in === 'system' ? `ask your administrator to ${step}` : step,
  })
  const denials = never.flatMap((list) =>
    settings
      .filter(({ content }) => listAt(content, list)?.some(isOurs))
      .map((found) => obstacle(found, `${list} in ${placeOf(found)} has ${name}`, 'take it off that list')),
  )
  const limits = settings.filter(({ content }) => listAt(content, only) !== undefined)
  if (limits.some(({ content }) => listAt(content, only)?.some(isOurs))) return denials
  const omissions = limits.map((found) => obstacle(found, `${only} in ${found.path} lacks ${name}`, 'add it there'))
  return [...denials, ...omissions]
}

/** @param list such as `mcp.excluded`. */
const listAt = (content: JsonObject, list: string): readonly Json[] | undefined => {
  const value = list.split('.').reduce<Json | undefined>((holder, key) => objectAt(holder)[key], content)
  return Array.isArray(value) ? value : undefined
}
