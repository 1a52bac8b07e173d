/**
 * The entry with which each editor reaches a node, for the command and the dashboard alike. Editors differ in every detail, and
 * most of them ignore a member that they do not know, so that a wrong entry only fails to log in.
 */
import type { EditorClient, Headers } from './editor.ts'
import { EDITORS, type EditorName } from './list.ts'
import { TOKEN_VARIABLE } from './shared.ts'

export const TOKEN_PLACEHOLDER = 'TOKEN'

/**
 * `login`: the editor logs in at the issuer of the cluster. `variable`: it reads `TOKEN_VARIABLE` if it can, and otherwise the
 * entry has the token. `token`: the entry has it in any case.
 */
export interface Access {
  readonly by: 'login' | 'variable' | 'token'
  readonly token?: string | undefined
  readonly client?: EditorClient | undefined
}

export interface EditorServer {
  /** Editors put it before the names of tools, also in their permissions. */
  readonly name: string
  readonly url: string
}

const readsVariable = (editor: EditorName, { by }: Access): boolean =>
  by === 'variable' && EDITORS[editor].variable !== undefined

const publishedIn = ({ by, client }: Access): EditorClient | undefined =>
  by === 'login' && (client?.client_id ?? client?.port) !== undefined ? client : undefined

/** Returns the members of the editor's table of servers. In JSON, each has one line. */
export const entryLines = (editor: EditorName, servers: readonly EditorServer[], access: Access): readonly string[] => {
  const { variable, table, entry: plain, client: clientMembers } = EDITORS[editor]
  const client = publishedIn(access)
  const entry = (url: string, headers: Headers): object => ({
    ...plain(url, headers),
    ...(client && clientMembers?.(client, url)),
  })
  const token = readsVariable(editor, access) ? variable : (access.token ?? TOKEN_PLACEHOLDER)
  const headers = access.by === 'login' ? undefined : { Authorization: `Bearer ${token}` }
  if (EDITORS[editor].format === 'toml')
    return servers.flatMap(({ name, url }) => [`[${table}.${tomlKey(name)}]`, ...tomlPairs(entry(url, headers))])
  return servers.map(
    ({ name, url }, at) =>
      `${JSON.stringify(name)}: ${JSON.stringify(entry(url, headers))}${at < servers.length - 1 ? ',' : ''}`,
  )
}

/** Returns a whole file with only these servers. */
export const fileLines = (editor: EditorName, servers: readonly EditorServer[], access: Access): readonly string[] => {
  const lines = entryLines(editor, servers, access)
  if (EDITORS[editor].format === 'toml') return lines
  return JSON.stringify({ [EDITORS[editor].table]: JSON.parse(`{${lines.join('')}}`) }, undefined, 2).split('\n')
}

/** Says where the entry goes, and how the editor gets its token. */
export const entryNotes = (editor: EditorName, name: string, access: Access): readonly string[] => {
  const { title, file, login, client } = EDITORS[editor]
  const id = client === undefined ? publishedIn(access)?.client_id : undefined
  const place = `Add it to ${file}, beside the servers that are there.`
  if (access.by === 'login')
    return [
      place,
      login ? `Then log in with \`${login.replace('NAME', name)}\`.` : `${title} then asks you to log in.`,
      ...(id ? [`If it asks for a client id, enter ${id}.`] : []),
    ]
  const needed = 'a token with the scope call'
  if (readsVariable(editor, access))
    return [place, `Start ${title} with ${needed} in the environment variable ${TOKEN_VARIABLE}.`]
  const holds =
    access.token === undefined ? `Replace ${TOKEN_PLACEHOLDER} with ${needed}` : 'The entry contains your token'
  return [place, `${holds}, so keep the file out of git.`]
}

/** Returns the name for the entry of a service. Editors put `_` in the place of other characters, also in their permissions. */
export const entryNameOf = (name: string): string => name.replace(/[^\w-]/g, '_')

export const serviceUrlOf = (node: string, team: string, name: string): string =>
  `${node}/mcp/${encodeURIComponent(team)}/${encodeURIComponent(name)}`

/** Returns the address of the general tools, or of a selection. The separators of a selection stay readable. */
export const mcpUrlOf = (node: string, selection?: string): string => {
  if (selection === undefined) return `${node}/mcp`
  const encoded = encodeURIComponent(selection).replaceAll("'", '%27')
  return `${node}/mcp?tools=${encoded.replace(/%2F|%3A|%2C/g, decodeURIComponent)}`
}

export const tomlKey = (key: string): string => (/^[\w-]+$/.test(key) ? key : JSON.stringify(key))

export const tomlPairs = (members: object): readonly string[] =>
  Object.entries(members).flatMap(([key, value]) => {
    if (value === undefined) return []
    return `${tomlKey(key)} = ${typeof value === 'object' && !Array.isArray(value) ? `{ ${tomlPairs(value).join(', ')} }` : JSON.stringify(value)}`
  })
