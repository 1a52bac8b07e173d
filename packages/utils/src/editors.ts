/**
 * The entry with which each editor reaches a node, for the command and the dashboard alike. Editors differ in every detail, and
 * most of them ignore a member that they do not know, so that a wrong entry only fails to log in.
 */

export const TOKEN_VARIABLE = 'ROLLCALL_TOKEN'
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

/** As `GET /v1/login` has it. */
export interface EditorClient {
  readonly client_id?: string | undefined
  readonly port?: number | undefined
}

export interface EditorServer {
  /** Editors put it before the names of tools, also in their permissions. */
  readonly name: string
  readonly url: string
}

/** Undefined if the editor logs in. */
type Headers = { readonly Authorization: string } | undefined

interface EditorForm {
  readonly title: string
  /** Completes "Add it to". */
  readonly file: string
  readonly table: string
  /** How its file refers to the variable. Undefined if it cannot. */
  readonly variable?: string
  /** What starts its login, if it does not do so by itself. NAME stands for the name of the entry. */
  readonly login?: string
  entry(url: string, headers: Headers): object
  /** Returns the members that name its OAuth client. Undefined if its file has none that we know. */
  client?(client: EditorClient, url: string): object
}

const BRACES = `\${${TOKEN_VARIABLE}}`
const ENV = `\${env:${TOKEN_VARIABLE}}`

const typed = (type: string) => (url: string, headers: Headers) => ({ type, url, headers })
const untyped = (url: string, headers: Headers): object => ({ url, headers })

/** Its file takes only commands. On Windows, it passes on no argument with a space, so the header is in a variable. */
const bridged = (url: string, headers: Headers, { client_id, port }: EditorClient = {}): object => ({
  command: 'npx',
  args: [
    ...['-y', 'mcp-remote', url, ...(port ? [`${port}`] : [])],
    ...(client_id ? ['--static-oauth-client-info', JSON.stringify({ client_id })] : []),
    ...(url.startsWith('http:') ? ['--allow-http'] : []),
    ...(headers === undefined ? [] : ['--header', `Authorization:\${AUTHORIZATION}`]),
  ],
  env: headers && { AUTHORIZATION: headers.Authorization },
})

/** Each editor keeps the host and the path that it would choose itself. */
const withRedirect =
  (uri: string) =>
  ({ client_id: clientId, port }: EditorClient): object => ({
    oauth: { clientId, redirectUri: port && uri.replace('PORT', `${port}`) },
  })

const FORMS = {
  'amazon-q': { title: 'Amazon Q', file: '.amazonq/mcp.json', table: 'mcpServers', entry: typed('http') },
  'claude-code': {
    title: 'Claude Code',
    file: '.mcp.json in the project',
    table: 'mcpServers',
    variable: BRACES,
    login: '/mcp',
    entry: typed('http'),
    client: ({ client_id: clientId, port: callbackPort }) => ({ oauth: { clientId, callbackPort } }),
  },
  'claude-desktop': {
    title: 'Claude Desktop',
    file: 'claude_desktop_config.json (Settings, Developer, Edit Config)',
    table: 'mcpServers',
    entry: bridged,
    client: (client, url) => bridged(url, undefined, client),
  },
  codex: {
    title: 'Codex',
    file: '~/.codex/config.toml',
    table: 'mcp_servers',
    variable: TOKEN_VARIABLE,
    login: 'codex mcp login NAME',
    entry: (url, headers) =>
      headers?.Authorization === `Bearer ${TOKEN_VARIABLE}`
        ? { url, bearer_token_env_var: TOKEN_VARIABLE }
        : { url, http_headers: headers },
    client: ({ client_id, port }) => ({ oauth: { client_id, callback_port: port } }),
  },
  cursor: {
    title: 'Cursor',
    file: '.cursor/mcp.json in the project, or ~/.cursor/mcp.json',
    table: 'mcpServers',
    variable: ENV,
    entry: untyped,
    client: ({ client_id: id }) => ({ auth: id && { CLIENT_ID: id } }),
  },
  gemini: {
    title: 'Gemini CLI',
    file: '.gemini/settings.json in the project, or ~/.gemini/settings.json',
    table: 'mcpServers',
    variable: BRACES,
    login: '/mcp auth NAME',
    entry: (httpUrl, headers) => ({ httpUrl, headers }),
    client: withRedirect('http://localhost:PORT/oauth/callback'),
  },
  kiro: { title: 'Kiro', file: '.kiro/settings/mcp.json', table: 'mcpServers', variable: BRACES, entry: untyped },
  opencode: {
    title: 'OpenCode',
    file: 'opencode.json in the project, or ~/.config/opencode/opencode.json',
    table: 'mcp',
    variable: `{env:${TOKEN_VARIABLE}}`,
    login: 'opencode mcp auth NAME',
    entry: (url, headers) => ({ type: 'remote', url, headers, oauth: headers && false }),
    client: withRedirect('http://127.0.0.1:PORT/mcp/oauth/callback'),
  },
  roo: {
    title: 'Roo Code',
    file: '.roo/mcp.json',
    table: 'mcpServers',
    variable: ENV,
    entry: typed('streamable-http'),
  },
  vscode: { title: 'VS Code', file: '.vscode/mcp.json', table: 'servers', variable: ENV, entry: typed('http') },
  windsurf: {
    title: 'Windsurf',
    file: '~/.codeium/windsurf/mcp_config.json',
    table: 'mcpServers',
    variable: ENV,
    entry: (serverUrl, headers) => ({ serverUrl, headers }),
  },
  zed: {
    title: 'Zed',
    file: '~/.config/zed/settings.json',
    table: 'context_servers',
    entry: untyped,
    client: ({ client_id }) => ({ oauth: client_id && { client_id } }),
  },
} as const satisfies Record<string, EditorForm>

export type EditorName = keyof typeof FORMS

export const EDITORS: Readonly<Record<EditorName, EditorForm>> = FORMS
export const EDITOR_NAMES = Object.keys(FORMS) as readonly EditorName[]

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
  if (editor === 'codex')
    return servers.flatMap(({ name, url }) => [`[${table}.${tomlKey(name)}]`, ...tomlPairs(entry(url, headers))])
  return servers.map(
    ({ name, url }, at) =>
      `${JSON.stringify(name)}: ${JSON.stringify(entry(url, headers))}${at < servers.length - 1 ? ',' : ''}`,
  )
}

/** Returns a whole file with only these servers. */
export const fileLines = (editor: EditorName, servers: readonly EditorServer[], access: Access): readonly string[] => {
  const lines = entryLines(editor, servers, access)
  if (editor === 'codex') return lines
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
