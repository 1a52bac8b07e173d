import type { Editor } from '../editor.ts'
import { OWN, TOKEN_VARIABLE } from '../shared.ts'
import { objectIn, textIn } from '../values.ts'

/**
 * Codex begins without the tools of a server that takes more than a second to start, and does not say so. Marking our entry as
 * `required` would make it wait too, but then Codex would not start while the cluster is down.
 */
const WAIT = { name: 'mcp_optional_startup_grace_ms', ms: 5_000 }

const HEADER_MEMBERS = ['http_headers', 'env_http_headers', 'bearer_token_env_var']

export const editor: Editor = {
  title: 'Codex',
  file: '~/.codex/config.toml',
  table: 'mcp_servers',
  format: 'toml',
  variable: TOKEN_VARIABLE,
  login: 'codex mcp login NAME',
  entry: (url, headers) =>
    headers?.Authorization === `Bearer ${TOKEN_VARIABLE}`
      ? { url, bearer_token_env_var: TOKEN_VARIABLE }
      : { url, http_headers: headers },
  client: ({ client_id, port }) => ({ oauth: { client_id, callback_port: port } }),
  ownFile: ({ environment, home, join }) => join(environment.CODEX_HOME || join(home, '.codex'), 'config.toml'),
  setting: {
    name: WAIT.name,
    value: WAIT.ms,
    note: `The file now also has ${WAIT.name}, so that Codex waits up to ${WAIT.ms / 1_000} s for its servers to start.`,
  },
  layers: [
    { in: 'system', file: 'managed_config.toml' },
    { in: 'project', file: '.codex/config.toml' },
    OWN,
    { in: 'system', file: 'config.toml' },
  ],
  merges: true,
  system: { linux: '/etc/codex', darwin: '/etc/codex', win32: 'C:\\ProgramData\\OpenAI\\Codex' },
  // Codex reads nothing of a project that the person has refused. About a new one it asks, and most people agree.
  ignoresProject: ({ trust_level: trust }) => trust === 'untrusted',
  signs: { table: true },
  spellings: {
    credentials: [
      ...HEADER_MEMBERS,
      'bearer_token',
      'oauth_resource',
      'http_headers_helper',
      'http_headers_helper_env_vars',
    ],
    headers: HEADER_MEMBERS,
    clientId: ['client_id'],
    clientSecret: ['client_secret'],
    passedVariables: ['env_vars'],
    showing: ['enabled_tools'],
    hiding: ['disabled_tools'],
    folders: ['codex'],
  },
  syntax: 'none',
  headersIn: (server) => {
    const token = textIn(server.bearer_token_env_var)
    const named = Object.entries(objectIn(server.env_http_headers)).map(([name, variable]) => [name, `\${${variable}}`])
    return {
      ...objectIn(server.http_headers),
      ...Object.fromEntries(named),
      ...(token === undefined ? {} : { Authorization: `Bearer \${${token}}` }),
    }
  },
}
