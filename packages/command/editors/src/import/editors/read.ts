/** Reads the MCP servers in the file of an editor. */

import { join } from 'node:path'
import { type Disabled, EDITOR_NAMES, EDITORS, type EditorName, spelled, URL_MEMBERS } from '@rollcall/known-editors'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { machineOf } from '../../machine.ts'
import { type Draft, objectIn, type Reading, textIn } from '../found.ts'
import { setHeaders, setUrl } from '../secrets.ts'
import { type EditorPlace, editorOf, loadedBy, originalOf, variablesOf, workspaceOf } from './editor.ts'
import { readLocal, type Surroundings } from './local.ts'
import { restrictionsIn } from './restrictions.ts'
import { settingsAt } from './settings.ts'
import { READ_ALWAYS, unreadIn } from './unread.ts'

const READ_REMOTE = [...READ_ALWAYS, ...URL_MEMBERS, 'headers', ...spelled('headers')]

const isServer = (value: Json | undefined): boolean =>
  isJsonObject(value) && ['command', ...URL_MEMBERS].some((member) => value[member] !== undefined)

/** Some files have their servers in this member, and others a table of them. */
const MCP = 'mcp'

const ownerOf = (table: string): EditorName | undefined =>
  EDITOR_NAMES.find((name) => EDITORS[name].table === table && EDITORS[name].signs?.table)

/** The order decides which of two servers of a name comes first, so it must not depend on the order of the editors. */
const TABLES = [...new Set(Object.values(EDITORS).map(({ table }) => table))]
  .filter((table) => table !== MCP)
  .sort(
    (one, other) =>
      Number(ownerOf(one) !== undefined) - Number(ownerOf(other) !== undefined) || one.length - other.length,
  )

interface Table {
  readonly servers: JsonObject
  readonly editor: EditorName | undefined
  /** The folder of a project of Claude Code. */
  readonly project?: string
}

/** Returns undefined for a file of another kind. */
export const fromEditor = (top: JsonObject, reading: Reading): readonly Draft[] | undefined => {
  const { file, environment } = reading
  const tables = tablesIn(top, file)
  if (tables.length === 0) return undefined
  const original = originalOf(file) === file ? {} : settingsAt(originalOf(file), reading)
  const originals = typeof original === 'string' ? [] : tablesIn(original, file)
  return tables.flatMap(({ servers, editor, project }) => {
    const workspace = project ?? workspaceOf(top, file)
    const holder = project === undefined ? undefined : objectIn(objectIn(top.projects)[project])
    const place: EditorPlace = {
      editor: editor && EDITORS[editor],
      top,
      file,
      original: originalOf(file),
      workspace,
      project: holder,
      machine: machineOf(environment),
    }
    const loaded = loadedBy(place)
    const surroundings = { place, loaded, isCallable: reading.isCallable, variables: variablesOf(place).with(loaded) }
    const [disabled, restrict] = [disabledIn(place, reading), restrictionsIn(place, reading)]
    // People go on to restrict tools in the editor's own file, after they have made the copy.
    const beside = [servers, ...originals.filter((table) => table.project === project).map((table) => table.servers)]
    return Object.entries(reading.serversOf(servers, project)).map(([name, value]) => {
      const [draft, server] = [reading.draft(name), objectIn(value)]
      draft.project = project
      draft.editor = editor
      const isOff = [server, objectIn(servers[name])].some((one) => one.disabled === true || one.enabled === false)
      draft.skipped = isOff ? 'it is disabled' : disabled(name)
      if (draft.skipped !== undefined) return draft
      restrict(
        draft,
        server,
        beside.map((table) => objectIn(table[name])).filter((entry) => entry !== server),
      )
      readServer(draft, server, surroundings)
      return draft
    })
  })
}

/** Finds the servers that an editor has turned off outside their own entries, also in its other files. */
const disabledIn = (place: EditorPlace, reading: Reading): Disabled => {
  const read = (...path: string[]): JsonObject => {
    const settings = settingsAt(join(...path), reading)
    if (typeof settings !== 'string') return settings
    reading.notes.add(`may have servers that are disabled in a file that cannot be read: ${settings}`)
    return {}
  }
  const all = Object.values(EDITORS).flatMap(
    (editor) => editor.disabledIn?.(place, read, editor === place.editor) ?? [],
  )
  return (name) => all.map((disabled) => disabled(name)).find((cause) => cause !== undefined)
}

const tablesIn = (top: JsonObject, file: string): readonly Table[] => {
  const usual = editorOf(top, file)
  const byEntries = (table: string, servers: JsonObject): EditorName | undefined => {
    const entries = Object.values(servers).filter(isServer).map(objectIn)
    return EDITOR_NAMES.find((name) => EDITORS[name].signs?.entries?.(table, entries))
  }
  const named = (holder: Json | undefined): Table[] =>
    TABLES.flatMap((table) => {
      const servers = objectIn(holder)[table]
      return isJsonObject(servers) ? [{ servers, editor: byEntries(table, servers) ?? ownerOf(table) ?? usual }] : []
    })
  const mcp = objectIn(top[MCP])
  const ofMcp = byEntries(MCP, mcp)
  const tables: Table[] = [
    ...[top, ...Object.values(EDITORS).flatMap((editor) => editor.holdersIn?.(top) ?? [])].flatMap(named),
    ...(ofMcp === undefined ? named(mcp) : [{ servers: mcp, editor: ofMcp }]),
    ...Object.entries(objectIn(top.projects)).flatMap(([project, holder]) =>
      named(holder).map((table) => ({ ...table, project })),
    ),
  ]
  // Plugins of Claude Code have the table alone.
  const isAlone = tables.length === 0 && Object.values(top).every(isJsonObject) && Object.values(top).some(isServer)
  return isAlone ? [{ servers: top, editor: usual }] : tables
}

const readServer = (draft: Draft, server: JsonObject, surroundings: Surroundings): void => {
  Object.assign(draft.members, { protocol: 'mcp', summary: textIn(server.description) })
  const url = URL_MEMBERS.map((member) => textIn(server[member])).find((text) => text !== undefined)
  if (url === undefined || (server.type === 'stdio' && server.command !== undefined)) {
    readLocal(draft, server, surroundings)
    return
  }
  setUrl(draft, url, surroundings.variables)
  setHeaders(draft, headersOf(server), surroundings.variables)
  if (/^sse$/i.test(String(server.type ?? server.transport))) draft.members.transport = 'sse'
  draft.oauthClient = surroundings.isCallable ? clientOf(server, surroundings) : undefined
  draft.noteUnread(unreadIn(server, [...READ_REMOTE, ...(draft.oauthClient ? ['oauth', 'auth', 'scopes'] : [])]))
}

const clientOf = (server: JsonObject, { variables }: Surroundings): Draft['oauthClient'] => {
  const given = objectIn(server.oauth ?? server.auth)
  const textOf = (usual: 'clientId' | 'clientSecret'): string | undefined => {
    const [value] = [usual, ...spelled(usual)].flatMap((member) => given[member] ?? [])
    return variables.resolved(textIn(value) ?? '')
  }
  const id = textOf('clientId')
  const secret = textOf('clientSecret')
  const scopes = [given.scopes ?? given.scope ?? server.scopes ?? []].flat().join(' ').match(/\S+/g) ?? []
  return id ? { id, secret, scopes } : undefined
}

const headersOf = (server: JsonObject): JsonObject =>
  Object.assign({}, objectIn(server.headers), ...Object.values(EDITORS).map((editor) => editor.headersIn?.(server)))
