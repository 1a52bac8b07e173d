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
    file: '~/.config/devin/mcp_config.json, or ~/.codeium/windsurf/mcp_config.json in older versions',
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

/** A place at which an editor looks for its servers or for its settings. */
export interface Layer {
  /**
   * `own` is the person's file for all projects, and `settings` the folder of their other files. `project` is each folder from the
   * working directory up to the top of its repository, and `parents` goes on to the root. `system` is the administrator's folder.
   */
  readonly in: 'own' | 'settings' | 'project' | 'parents' | 'system'
  /** Below that folder. */
  readonly file?: string
  /** A variable of the environment that names another file. */
  readonly variable?: string
  /** The layer is the part of the file for one project, in its member `projects`. */
  readonly isPerProject?: true
  /** If it differs from the editor's usual one. */
  readonly table?: string
  /** If this file exists, the editor takes servers from no other. */
  readonly isExclusive?: true
  /** The list of `switches` that makes the editor pass over an entry of this layer. */
  readonly unless?: string
  /** The command that removes an entry. NAME stands for its name. */
  readonly remove?: string
}

/** What an editor reads to decide which entry of a name it uses. */
export interface EditorReading {
  /** The strongest first. */
  readonly layers: readonly Layer[]
  /** It joins the members of all entries of a name. Other editors take the strongest entry as a whole. */
  readonly merges?: true
  /** It takes neither comments nor trailing commas. */
  readonly isStrictJson?: true
  readonly system?: { readonly linux: string; readonly darwin: string; readonly win32: string }
  /** Lists of servers that turn the others off (`only`) or themselves (`never`), and the places that can have them. */
  readonly switches?: { readonly in: readonly Layer[]; readonly never: readonly string[]; readonly only: string }
}

const OWN: Layer = { in: 'own' }
const inProject = (...files: readonly string[]): readonly Layer[] => files.map((file) => ({ in: 'project', file }))
const projectFirst = (...files: readonly string[]): EditorReading => ({ layers: [...inProject(...files), OWN] })

const GEMINI_LAYERS: readonly Layer[] = [
  { in: 'system', file: 'settings.json', variable: 'GEMINI_CLI_SYSTEM_SETTINGS_PATH' },
  { in: 'project', file: '.gemini/settings.json' },
  OWN,
]

export const EDITOR_READINGS: Readonly<Record<EditorName, EditorReading>> = {
  'amazon-q': projectFirst('.amazonq/default.json', '.amazonq/mcp.json'),
  'claude-code': {
    layers: [
      { in: 'system', file: 'managed-mcp.json', isExclusive: true },
      { in: 'own', isPerProject: true, remove: 'claude mcp remove NAME --scope local' },
      {
        in: 'parents',
        file: '.mcp.json',
        unless: 'disabledMcpjsonServers',
        remove: 'claude mcp remove NAME --scope project',
      },
      OWN,
    ],
    isStrictJson: true,
    system: {
      linux: '/etc/claude-code',
      darwin: '/Library/Application Support/ClaudeCode',
      win32: 'C:\\Program Files\\ClaudeCode',
    },
    switches: {
      in: [
        { in: 'system', file: 'managed-settings.json' },
        ...inProject('.claude/settings.local.json', '.claude/settings.json'),
        { in: 'settings', file: 'settings.json' },
        { in: 'own', isPerProject: true },
      ],
      never: ['disabledMcpServers', 'deniedMcpServers'],
      only: 'allowedMcpServers',
    },
  },
  'claude-desktop': { layers: [OWN] },
  codex: {
    layers: [
      { in: 'system', file: 'managed_config.toml' },
      { in: 'project', file: '.codex/config.toml' },
      OWN,
      { in: 'system', file: 'config.toml' },
    ],
    merges: true,
    system: { linux: '/etc/codex', darwin: '/etc/codex', win32: 'C:\\ProgramData\\OpenAI\\Codex' },
  },
  cursor: projectFirst('.cursor/mcp.json'),
  gemini: {
    layers: GEMINI_LAYERS,
    system: {
      linux: '/etc/gemini-cli',
      darwin: '/Library/Application Support/GeminiCli',
      win32: 'C:\\ProgramData\\gemini-cli',
    },
    switches: { in: GEMINI_LAYERS, never: ['mcp.excluded'], only: 'mcp.allowed' },
  },
  kiro: projectFirst('.kiro/settings/mcp.json'),
  opencode: {
    layers: [
      { in: 'system', file: 'opencode.jsonc' },
      { in: 'system', file: 'opencode.json' },
      ...inProject('.opencode/opencode.jsonc', '.opencode/opencode.json', 'opencode.jsonc', 'opencode.json'),
      { in: 'settings', variable: 'OPENCODE_CONFIG' },
      OWN,
    ],
    merges: true,
    system: {
      linux: '/etc/opencode',
      darwin: '/Library/Application Support/opencode',
      win32: 'C:\\ProgramData\\opencode',
    },
  },
  roo: projectFirst('.roo/mcp.json'),
  vscode: {
    layers: [...inProject('.vscode/mcp.json'), { in: 'project', file: '.mcp.json', table: 'mcpServers' }, OWN],
  },
  windsurf: projectFirst('.devin/mcp_config.json'),
  zed: projectFirst('.zed/settings.json'),
}
