/**
 * Finds the tools that an editor forbids. At `/mcp` the editor sees only `call_tool`, so its own rules no longer apply, and the
 * watcher must refuse these tools in its place. In doubt, a rule forbids more here than it does there.
 */
import { dirname } from 'node:path'
import { deny, EDITORS, type Rules } from '@rollcall/known-editors'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { type Draft, objectIn, type Reading, wordsIn } from '../found.ts'
import type { EditorPlace } from './editor.ts'
import { settingsAt, tomlFilesIn } from './settings.ts'
import { HIDING, SHOWING, TOOL_LISTS } from './unread.ts'

/** `others` are further entries of the same server, of which only the lists of tools count. */
type Restrict = (draft: Draft, server: JsonObject, others: readonly JsonObject[]) => void

export const restrictionsIn = (place: EditorPlace, reading: Reading): Restrict => {
  const read = sourcesOf(place, reading).flatMap(([files, rules]) =>
    [...new Set(files)].map(
      (file) => [rules, file, file === place.file ? place.top : settingsAt(file, reading)] as const,
    ),
  )
  return (draft, server, others) => {
    ofEntry(draft, server)
    for (const other of others)
      ofEntry(draft, Object.fromEntries(Object.entries(other).filter(([member]) => TOOL_LISTS.includes(member))))
    for (const [rules, file, settings] of read)
      if (typeof settings === 'string') draft.withheld ??= `its permissions cannot be read: ${settings}`
      else rules(draft, settings, file)
  }
}

const RESTRICTING =
  /den(?:y|ied)|disabl|exclu|includ|block|forbid|restrict|sandbox|hidden|filter|(?:allowed|enabled|only).?tool/i

const ofEntry = (draft: Draft, server: JsonObject): void => {
  for (const [member, value] of Object.entries(server)) {
    const isList = Array.isArray(value) && value.every((item) => typeof item === 'string')
    const isShowing = SHOWING.includes(member) || member === 'tools'
    if (isList && isShowing) draft.showOnly(wordsIn(value))
    else if (isList && HIDING.includes(member)) for (const pattern of wordsIn(value)) deny(draft, pattern, '', member)
    else if (member === 'tools' && isJsonObject(value)) {
      for (const [tool, how] of Object.entries(value))
        if (how === false || objectIn(how).enabled === false) deny(draft, tool, '', member)
    } else if (RESTRICTING.test(member) && isSet(value)) draft.withhold(member, 'its entry')
  }
}

const isSet = (value: Json | undefined): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value)

type Source = readonly [files: readonly string[], Rules]

const sourcesOf = (place: EditorPlace, reading: Reading): readonly Source[] => {
  const { editor, file, workspace } = place
  const own = editor?.restrictions
  const sources: Source[] = own ? [[own.files(place, (folder) => tomlFilesIn(folder, reading)), own.apply]] : []
  if (editor === undefined || (editor.signs?.isDoubtfulInProject && dirname(file) === workspace))
    for (const { restrictions: other } of Object.values(EDITORS))
      if (other?.filesInDoubt) sources.push([other.filesInDoubt(place), other.apply])
  return sources
}
