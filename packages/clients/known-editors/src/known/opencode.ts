import type { Editor, Place, Rules } from '../editor.ts'
import { matches, mayMatch, plainName } from '../patterns.ts'
import { inProject, OWN, TOKEN_VARIABLE, withRedirect } from '../shared.ts'
import { type JsonObject, objectIn } from '../values.ts'

const files = ({ file, original, workspace, machine: { config, join } }: Place): readonly string[] => [
  file,
  original,
  ...[join(config, 'opencode'), workspace, join(workspace, '.opencode')].flatMap((folder) =>
    ['json', 'jsonc'].map((type) => join(folder, `opencode.${type}`)),
  ),
]

/** Returns patterns, each with whether it forbids. The last one that matches counts. */
const permissionsOf = ({ tools, permission }: JsonObject): readonly (readonly [string, boolean])[] => [
  ...Object.entries(objectIn(tools)).map(([pattern, isOn]) => [pattern, isOn === false] as const),
  ...Object.entries(typeof permission === 'string' ? { '*': permission } : objectIn(permission)).map(
    ([pattern, action]) => [pattern, action === 'deny' || Object.values(objectIn(action)).includes('deny')] as const,
  ),
]

const apply: Rules = (draft, settings) => {
  const prefix = `${plainName(draft.name)}_`
  // An agent that may not use `call_tool` either loses nothing of its restriction.
  const ofAgents = Object.values(objectIn(settings.agent)).map((agent) =>
    permissionsOf(objectIn(agent)).filter(([pattern]) => !matches(pattern, 'rollcall_call_tool')),
  )
  for (const rules of [permissionsOf(settings), ...ofAgents])
    if (rules.some(([pattern, forbids]) => forbids && mayMatch(pattern, prefix)))
      draft.hidden.push(
        (tool) => rules.findLast(([pattern]) => matches(pattern, prefix + plainName(tool)))?.[1] === true,
      )
}

export const editor: Editor = {
  title: 'OpenCode',
  file: 'opencode.json in the project, or ~/.config/opencode/opencode.json',
  table: 'mcp',
  variable: `{env:${TOKEN_VARIABLE}}`,
  login: 'opencode mcp auth NAME',
  entry: (url, headers) => ({ type: 'remote', url, headers, oauth: headers && false }),
  client: withRedirect('http://127.0.0.1:PORT/mcp/oauth/callback'),
  ownFile: ({ config, exists, join }) => {
    const withComments = join(config, 'opencode', 'opencode.jsonc')
    return exists(withComments) ? withComments : join(config, 'opencode', 'opencode.json')
  },
  program: (command, args) => ({ type: 'local', command: [command, ...args] }),
  variablesMember: 'environment',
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
  signs: {
    entries: (table, entries) =>
      ['mcp', 'servers'].includes(table) && entries.some(({ type }) => /^(?:local|remote)$/.test(String(type))),
  },
  spellings: { folders: ['opencode'] },
  syntax: 'bare-braces',
  restrictions: { files, apply },
}
