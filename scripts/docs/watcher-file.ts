/** Generates docs/watcher-file.md. It fails if its rows are not exactly the fields that the parser accepts. */
import assert from 'node:assert/strict'
import { TIMEOUT_MS } from '../../packages/calls/upstream/src/http/fetcher.ts'
import { REFRESH_MS } from '../../packages/calls/watcher/src/loop/reading-times.ts'
import { INTERVAL_MS, PER_CHECK_MS } from '../../packages/calls/watcher/src/loop/watcher.ts'
import { START_MS } from '../../packages/calls/watcher/src/probes/stdio.ts'
import { WORDS } from '../../packages/calls/watcher/src/sources/check.ts'
import { IN_KEYS } from '../../packages/calls/watcher/src/sources/keys.ts'
import { MEMBERS as PROGRAM_MEMBERS } from '../../packages/calls/watcher/src/sources/local-server.ts'
import { PERIOD_MS } from '../../packages/calls/watcher/src/sources/members.ts'
import { KINDS, MEMBERS } from '../../packages/calls/watcher/src/sources/service.ts'
import { JOINED, TOP_MEMBERS } from '../../packages/calls/watcher/src/sources/services-file.ts'
import { time } from './amounts.ts'
import { table } from './table.ts'

type Fields = Readonly<Record<string, readonly [type: string, byDefault: string, meaning: string]>>

const NONE = '–'
const OFF = '`false`'
const REPORTED = "the server's"

const codes = (words: readonly string[]): string => words.map((word) => `\`${word}\``).join(', ')

const TOP: Fields = {
  services: [
    'list or mapping',
    'required',
    "It lists the services. As a mapping, it leads from each name to the service's fields, or just to its URL.",
  ],
  defaults: [
    'mapping',
    NONE,
    `Its fields apply to every service that does not set them. The mappings ${codes(JOINED)} are merged with the service's own.`,
  ],
}

const SERVER: Fields = {
  name: ['text', 'required', 'It names the service. Within a team, entries with the same name are replicas.'],
  id: [
    'text',
    NONE,
    'It tells entries with the same name apart, also those of different teams. If you keep it and change `url`, the new server replaces the old one.',
  ],
  team: [
    'text',
    "the token's team",
    'This team owns the service. Set it if the watcher has [several tokens](fleet.md#teams).',
  ],
  url: [
    'URL',
    NONE,
    'Callers use this address. It is required unless you set `connect`, `command`, `server_json` or `transport: stdio`.',
  ],
  connect: [
    'URL',
    '`url`',
    'The watcher reaches the server at this URL, whose path is not published. If an id in `url` is [taken for a secret](run.md#secrets-in-a-url), write that URL in both fields.',
  ],
  headers: [
    'mapping',
    NONE,
    "The watcher sends these headers to the server, and does not publish them. They can hold [the caller's name or key](connections.md#choose-what-the-server-gets).",
  ],
  protocol: [codes(KINDS), 'detected', 'The server speaks this protocol.'],
  openapi: [
    'URL or file',
    NONE,
    "The operations of this OpenAPI document [become tools](openapi.md). A relative path starts at the folder of the watcher's file.",
  ],
}

const CHECKS: Fields = {
  check: [
    'text',
    '`auto`',
    `It chooses [the health check](run.md#when-the-instance-is-healthy): ${codes([...WORDS, 'none'])}, a path, a URL or \`tcp://HOST:PORT\`.`,
  ],
  interval: [
    'time',
    time(INTERVAL_MS),
    `The check is repeated after this time. In a large file, the default grows to ${time(PER_CHECK_MS)} times the number of services.`,
  ],
  timeout: [
    'time',
    time(TIMEOUT_MS),
    `The server has this long for each answer. By default, a local server has ${time(START_MS)} to start.`,
  ],
  start_period: [
    'time',
    '`alerts.down_after_seconds`',
    'A new server has this long to pass its first check, and counts as starting until then.',
  ],
  refresh: ['time or `never`', time(REFRESH_MS), 'The watcher reads the tools again within this time.'],
  detect: [
    'switch',
    '`true`',
    'With `false`, the watcher reads nothing from the server, and by default checks only its port.',
  ],
}

const DESCRIPTION: Fields = {
  summary: ['text', REPORTED, 'It says what the service does.'],
  version: ['text', REPORTED, 'It names the version of the server.'],
  category: ['text', NONE, 'Searches can filter by it.'],
  tags: ['list', NONE, 'Searches can filter by these words.'],
  labels: ['mapping', NONE, 'Searches and the receivers of alerts can filter by these keys and values.'],
  tools: [
    'list of mappings',
    NONE,
    'These tools are registered until the server reports its own. Each has a `name`, and may have the other fields of an MCP tool, such as `description` and `inputSchema`.',
  ],
  private_tools: [
    'switch',
    OFF,
    "With `true`, the watcher also registers tools that the server marks as private to the watcher's login.",
  ],
  transport: ['`streamable-http`, `sse`, `stdio`', 'detected', 'It tells clients how to reach an MCP server.'],
  server_json: [
    'mapping',
    NONE,
    "It holds the server's `server.json`, which [the MCP registry](mcp.md#the-mcp-registry) shows to editors. It must have a `name`.",
  ],
}

const CALLS: Fields = {
  callable: [
    'switch or list',
    OFF,
    '`true` offers all tools for calls, and a list offers only those that it names. An agent needs `true`, and an OpenAPI service needs a list. Neither takes it from `defaults`.',
  ],
  allow: ['list', 'all callers', 'Only these teams may call the instance, so name your own too.'],
  shared: ['switch', OFF, 'All callers share one session or process. Use it for a server that cannot run twice.'],
  resources: [
    'switch',
    OFF,
    "Callers also get the server's prompts, resources, skills and completions, and methods that rollcall does not know.",
  ],
  roots: [
    'switch',
    OFF,
    'The server learns which folders the caller works in. Set it only if you trust every caller with your disk.',
  ],
}

const LOGINS: Fields = {
  login: [
    '`each`, `shared`, `optional`, `none`',
    '`none`',
    "Calls use [an OAuth login](connections.md#oauth): each person's own, or one that is shared. `optional` is like `shared`, but also sends calls while nobody is connected. `none` overrides `defaults`.",
  ],
  login_hint: ['text', NONE, 'People see this sentence when they are asked to connect. Say where they get their key.'],
  client_id: [
    'text',
    NONE,
    'It names a client that you have registered at the provider. Without it, the watcher registers itself.',
  ],
  client_secret: ['text', NONE, 'It is the secret of that client. Omit it for a public client.'],
  scopes: ['list', REPORTED, 'The watcher asks the provider for these scopes.'],
  issuer: [
    'URL',
    NONE,
    "Set it if the provider's metadata names another issuer than its own address. Use only a value that you know from the provider.",
  ],
  login_parameters: [
    'mapping',
    NONE,
    'These parameters go to the login page of the provider, and `""` leaves one out. Those that protect the login, such as `state`, cannot be changed.',
  ],
}

const PROGRAM: Fields = {
  command: [
    'text',
    NONE,
    'The watcher [runs this program](fleet.md#local-servers) if it has `--start`. It excludes `url`, `connect` and `openapi`.',
  ],
  args: ['list', NONE, 'Each item is one argument. A text with commas is not accepted here.'],
  env: [
    'mapping',
    NONE,
    'The server gets these environment variables, besides basic ones such as `PATH`. The value `null` removes one.',
  ],
  inherit_env: [
    'switch',
    OFF,
    "The server gets all of the watcher's variables except `ROLLCALL_*`. That includes the secrets of your other servers.",
  ],
  cwd: ['path', "the file's folder", "The server runs in this folder. A relative path starts at the file's folder."],
}

const KEYS: Fields = {
  enable: ['switch', '`true`', 'With `false`, the watcher leaves the container or Service out.'],
  port: ['text', 'the only TCP port', "It is the port of the URL. In Kubernetes, it can also be a port's name."],
  path: ['text', NONE, 'It is the path of the URL.'],
  network: [
    'text',
    "one of the watcher's",
    "The container's address is taken from this network. Kubernetes ignores it.",
  ],
}

const SECTIONS: Readonly<Record<string, Fields>> = {
  'The server': SERVER,
  Checks: CHECKS,
  Description: DESCRIPTION,
  Calls: CALLS,
  Logins: LOGINS,
  'Local servers': PROGRAM,
}

const requireRows = (tables: readonly Fields[], accepted: readonly string[]): void =>
  assert.deepEqual(tables.flatMap(Object.keys).toSorted(), accepted.toSorted())

const tableOf = (fields: Fields, prefix = ''): string =>
  table(
    ['field', 'type', 'default', 'meaning'],
    Object.entries(fields).map(([name, cells]) => [`\`${prefix}${name}\``, ...cells]),
  )

export const renderWatcherFile = (): string => {
  requireRows([TOP], TOP_MEMBERS)
  requireRows(Object.values(SECTIONS), [...MEMBERS, ...PROGRAM_MEMBERS])
  requireRows([KEYS], IN_KEYS.others ?? [])
  const sections = Object.entries(SECTIONS).map(([title, fields]) => `## ${title}\n\n${tableOf(fields)}`)
  return `# The watcher's file

<!-- Generated by scripts/make-docs.ts from scripts/docs/watcher-file.ts: change the rows there, not this file. -->

\`rollcall run --file\` reads a YAML file with these two fields. The later tables have the fields of a service, and
[the guide](fleet.md#the-file) has examples.

${tableOf(TOP)}

- An unknown field is an error, unless its name starts with \`x-\`. Use such a field for YAML anchors.
- A _switch_ is \`true\`, \`yes\`, \`on\` or \`1\`, or else \`false\`, \`no\`, \`off\` or \`0\`.
- A _time_ is a number of seconds, or a text such as \`500ms\` or \`5m\`. It lies between ${time(PERIOD_MS.min)} and ${time(PERIOD_MS.max)}.
- A _list_ of names can also be one text with commas.

${sections.join('\n\n')}

## Environment variables

\`\${NAME}\` stands for a variable of the watcher's environment. \`\${NAME:-default}\` uses the default if the variable is unset or empty.

${table(
  ['you can use variables in', 'if one is not set'],
  [
    ['`url`, `openapi`, `client_id`, `client_secret`, `login_parameters`', 'The watcher reports an error.'],
    ['`headers`', 'The watcher leaves that header out.'],
    ['`connect`, `check`, `issuer`', "The field's default applies."],
    [
      '`command`, `args`, `env`, `cwd`',
      'The server is not started. To pass on a literal `${` in these fields, write `$${`.',
    ],
  ],
)}

## Labels and annotations

For [containers](fleet.md#containers) and [Kubernetes](fleet.md#kubernetes), put \`rollcall.\` before the name of a field, as in
\`rollcall.check\`. Write each entry of a mapping as its own key: \`rollcall.labels.KEY\`, \`rollcall.headers.NAME\` or
\`rollcall.login_parameters.NAME\`. The platform supplies the defaults of \`name\`, \`id\` and \`url\`. Four keys exist only here:

${tableOf(KEYS, 'rollcall.')}

Other people write labels, so labels can do less than the file:

- They cannot set \`tools\`, \`server_json\` or the fields of local servers.
- They can use only environment variables that start with \`${IN_KEYS.variablePrefix}\`.
- \`rollcall.openapi\` is a URL, or a path at the server. It cannot name a file.
- \`rollcall.team\`, \`rollcall.callable\` and \`rollcall.login\` count only where the watcher's \`--team\`, \`--callable-in\` and \`--logins-in\`
  allow them.
`
}
