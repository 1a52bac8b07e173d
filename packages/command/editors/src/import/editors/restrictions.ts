/**
 * Finds the tools that an editor forbids. At `/mcp` the editor sees only `call_tool`, so its own rules no longer apply, and the
 * watcher must refuse these tools in its place. In doubt, a rule forbids more here than it does there.
 */
import { dirname, join } from 'node:path'
import { isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'
import { homeOf } from '@rollcall/terminal'
import { type Draft, objectIn, objectsIn, type Reading, wordsIn } from '../found.ts'
import { type Editor, originalOf, type Place } from './editor.ts'
import { deny, hideHooked, matches, mayMatch, plainName, withhold } from './patterns.ts'
import { settingsAt, tomlFilesIn } from './settings.ts'
import { HIDING, SHOWING, TOOL_LISTS } from './unread.ts'

/** Applies the rules of one file to a server. */
type Rules = (draft: Draft, settings: JsonObject, file: string) => void

/** `others` are further entries of the same server, of which only the lists of tools count. */
type Restrict = (draft: Draft, server: JsonObject, others: readonly JsonObject[]) => void

export const restrictionsIn = (place: Place, reading: Reading): Restrict => {
  const read = sourcesOf(place).flatMap(([filesOf, rules]) =>
    [...new Set(filesOf(place, reading))].map(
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
    } else if (RESTRICTING.test(member) && isSet(value)) withhold(draft, member, 'its entry')
  }
}

const isSet = (value: Json | undefined): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value)

const MANAGED_CLAUDE = ['/etc/claude-code', '/Library/Application Support/ClaudeCode', 'C:\\Program Files\\ClaudeCode']

/** A server of the user runs in all projects, and any of them may forbid a tool. */
const filesOfClaude = ({ top, file, workspace, project, environment }: Place): readonly string[] => {
  const isOfUser = project === undefined && !/[\\/]\.mcp\.json$/.test(originalOf(file))
  const projects = isOfUser ? [workspace, process.cwd(), ...Object.keys(objectIn(top.projects))] : [workspace]
  return [
    file,
    join(environment.CLAUDE_CONFIG_DIR || join(homeOf(environment), '.claude'), 'settings.json'),
    ...projects.flatMap((folder) =>
      ['settings.json', 'settings.local.json'].map((name) => join(folder, '.claude', name)),
    ),
    ...MANAGED_CLAUDE.map((folder) => join(folder, 'managed-settings.json')),
  ]
}

const ofClaude: Rules = (draft, { permissions, hooks }, file) => {
  const server = `mcp__${plainName(draft.name)}`
  for (const written of [objectIn(permissions).deny ?? []].flat().map(String)) {
    const [, rule = '', condition] =
      /^([^(]*)(\(.*)?$/s.exec(written.trim().replace(/^mcp__plugin_[^_]+_/, 'mcp__')) ?? []
    const pattern = rule === server ? `${server}__*` : rule
    if (condition === undefined) deny(draft, pattern, `${server}__`, file)
    else if (mayMatch(pattern, `${server}__`)) withhold(draft, written, file)
  }
  hideHooked(draft, objectIn(hooks).PreToolUse, (name) => `mcp__${name}__`, file)
}

const filesOfGemini = ({ file, workspace, environment }: Place, reading: Reading): readonly string[] => {
  const user = join(environment.GEMINI_CLI_HOME || homeOf(environment), '.gemini')
  const folders = [user, join(workspace, '.gemini'), '/etc/gemini-cli', '/Library/Application Support/GeminiCli']
  const policies = folders.flatMap((folder) => tomlFilesIn(join(folder, 'policies'), reading))
  return [file, ...folders.map((folder) => join(folder, 'settings.json')), ...policies]
}

/** Its own tools that people exclude most. Any other name may be that of an MCP tool. */
const OF_GEMINI_ITSELF = /^(?:run_shell_command|google_web_search|save_memory|write_todos|[A-Z]\w*Tool)$/

const ofGemini: Rules = (draft, { tools, excludeTools, hooks, rule: policy }, file) => {
  hideHooked(draft, objectIn(hooks).BeforeTool, (name) => `mcp_${name}_`, file)
  const prefixes = [`mcp_${plainName(draft.name)}_`, `${plainName(draft.name)}__`]
  for (const pattern of [...wordsIn(objectIn(tools).exclude), ...wordsIn(excludeTools)]) {
    if (OF_GEMINI_ITSELF.test(pattern)) continue
    const prefix = prefixes.find((one) => mayMatch(pattern, one))
    if (!pattern.includes('(')) for (const start of ['', ...prefixes]) deny(draft, pattern, start, file)
    else if (prefix !== undefined) withhold(draft, pattern, file)
  }
  for (const { decision, mcpName, toolName = '*', argsPattern, toolAnnotations } of objectsIn(policy)) {
    if (decision !== 'deny' || (mcpName !== undefined && !matches(String(mcpName), draft.name))) continue
    const prefix = mcpName === undefined ? (prefixes[0] ?? '') : ''
    for (const pattern of wordsIn([toolName].flat()).filter((one) => mayMatch(one, prefix)))
      if ((argsPattern ?? toolAnnotations) === undefined) deny(draft, pattern, prefix, file)
      else withhold(draft, `the rule on arguments or annotations of ${pattern}`, file)
  }
}

const filesOfOpenCode = ({ file, workspace, environment }: Place): readonly string[] => {
  const user = join(environment.XDG_CONFIG_HOME || join(homeOf(environment), '.config'), 'opencode')
  return [
    file,
    originalOf(file),
    ...[user, workspace, join(workspace, '.opencode')].flatMap((folder) =>
      ['json', 'jsonc'].map((type) => join(folder, `opencode.${type}`)),
    ),
  ]
}

/** Returns patterns, each with whether it forbids. The last one that matches counts. */
const permissionsOfOpenCode = ({ tools, permission }: JsonObject): readonly (readonly [string, boolean])[] => [
  ...Object.entries(objectIn(tools)).map(([pattern, isOn]) => [pattern, isOn === false] as const),
  ...Object.entries(typeof permission === 'string' ? { '*': permission } : objectIn(permission)).map(
    ([pattern, action]) => [pattern, action === 'deny' || Object.values(objectIn(action)).includes('deny')] as const,
  ),
]

const ofOpenCode: Rules = (draft, settings) => {
  const prefix = `${plainName(draft.name)}_`
  // An agent that may not use `call_tool` either loses nothing of its restriction.
  const ofAgents = Object.values(objectIn(settings.agent)).map((agent) =>
    permissionsOfOpenCode(objectIn(agent)).filter(([pattern]) => !matches(pattern, 'rollcall_call_tool')),
  )
  for (const rules of [permissionsOfOpenCode(settings), ...ofAgents])
    if (rules.some(([pattern, forbids]) => forbids && mayMatch(pattern, prefix)))
      draft.hidden.push(
        (tool) => rules.findLast(([pattern]) => matches(pattern, prefix + plainName(tool)))?.[1] === true,
      )
}

const ofZed: Rules = (draft, { agent }, file) => {
  const { profiles, tool_permissions: permissions } = objectIn(agent)
  for (const [pattern, how] of Object.entries(objectIn(objectIn(permissions).tools)))
    if (objectIn(how).default === 'deny' || objectsIn(objectIn(how).always_deny).length > 0)
      deny(draft, pattern, `mcp:${draft.name}:`, file)
  const { default: usual, tools: listed } = objectIn(permissions)
  if (usual === 'deny')
    draft.hidden.push((tool) => objectIn(objectIn(listed)[`mcp:${draft.name}:${tool}`]).default === undefined)
  for (const profile of Object.values(objectIn(profiles))) {
    const { tools } = objectIn(objectIn(objectIn(profile).context_servers)[draft.name])
    for (const [tool, isOn] of Object.entries(objectIn(tools))) if (isOn === false) deny(draft, tool, '', file)
  }
}

const ofCursor: Rules = (draft, { permissions }, file) => {
  for (const rule of wordsIn(objectIn(permissions).deny)) {
    const [, pattern] = /^Mcp\((.*)\)$/i.exec(rule.trim().replace(/\s*([(:)])\s*/g, '$1')) ?? []
    if (pattern !== undefined) deny(draft, pattern.includes(':') ? pattern : `${pattern}:*`, `${draft.name}:`, file)
  }
}

/** An agent of Kiro or Amazon Q lists what it may use, such as `@mail` or `@mail/list`. */
const ofAmazon: Rules = (draft, { tools }, file) => {
  const prefix = `@${draft.name}/`
  const patterns = wordsIn(tools).map((one) => (one === `@${draft.name}` ? `${prefix}*` : one))
  if (!Array.isArray(tools) || patterns.some((one) => one.endsWith('*') && matches(one, prefix))) return
  if (!patterns.some((one) => mayMatch(one, prefix))) draft.withheld ??= `${file} lists none of its tools`
  draft.hidden.push((tool) => !patterns.some((one) => matches(one, prefix + tool)))
}

type Source = readonly [files: (place: Place, reading: Reading) => readonly string[], Rules]

/** For a file whose name does not tell its editor. A copy of `.mcp.json` under another name lies in the same folder. */
const CLAUDE_BESIDE: Source = [(place) => filesOfClaude({ ...place, project: {} }), ofClaude]
const AMAZON: Source = [({ file }) => [file, originalOf(file)], ofAmazon]

const BY_EDITOR: Readonly<Partial<Record<Editor, Source>>> = {
  'amazon-q': AMAZON,
  'claude-code': [filesOfClaude, ofClaude],
  cursor: [
    ({ workspace, environment }) => [
      join(workspace, '.cursor', 'cli.json'),
      join(homeOf(environment), '.cursor', 'cli-config.json'),
    ],
    ofCursor,
  ],
  gemini: [filesOfGemini, ofGemini],
  kiro: AMAZON,
  opencode: [filesOfOpenCode, ofOpenCode],
  unknown: CLAUDE_BESIDE,
  zed: [
    ({ file, environment }) => [file, originalOf(file), join(homeOf(environment), '.config', 'zed', 'settings.json')],
    ofZed,
  ],
}

const sourcesOf = ({ editor, file, workspace }: Place): readonly Source[] => {
  const own = BY_EDITOR[editor]
  // Any file named mcp.json counts as one of Cursor.
  const isGuessed = editor === 'cursor' && dirname(file) === workspace
  return [...(own ? [own] : []), ...(isGuessed ? [CLAUDE_BESIDE] : [])]
}
