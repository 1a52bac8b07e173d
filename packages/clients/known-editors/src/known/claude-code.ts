import type { Disabled, Editor, Machine, Place, Rules } from '../editor.ts'
import { deny, hideHooked, mayMatch, plainName } from '../patterns.ts'
import { BRACES, folded, inProject, OWN, stdio, typed } from '../shared.ts'
import { type Json, type JsonObject, objectIn, objectsIn, wordsIn } from '../values.ts'

const SYSTEM = {
  linux: '/etc/claude-code',
  darwin: '/Library/Application Support/ClaudeCode',
  win32: 'C:\\Program Files\\ClaudeCode',
}

const settingsFolder = ({ environment, home, join }: Machine): string =>
  environment.CLAUDE_CONFIG_DIR || join(home, '.claude')

const usualFile = ({ environment, home, join }: Machine): string =>
  join(environment.CLAUDE_CONFIG_DIR || home, '.claude.json')

const isOfProject = ({ original }: Place): boolean => /[\\/]\.mcp\.json$/.test(original)

interface Lists {
  readonly disabledMcpServers: readonly string[]
  readonly disabledMcpjsonServers?: readonly string[]
  readonly deniedMcpServers?: readonly string[]
}

const listsOf = (place: Place, read: (...path: string[]) => JsonObject): Lists => {
  const { top, workspace, project, machine } = place
  const listed = (holder: Json | undefined): readonly string[] => wordsIn(objectIn(holder).disabledMcpServers)
  if (project !== undefined) return { disabledMcpServers: listed(project) }
  if (!isOfProject(place)) {
    // A server of the user is turned off for each project. It is in use while another project has it on.
    const projects = objectIn(top.projects)
    const here = projects[machine.workingFolder()]
    const [first = [], ...others] = (here === undefined ? Object.values(projects) : [here]).map(listed)
    const everywhere = first.filter((name) => others.every((names) => names.includes(name)))
    return {
      disabledMcpServers: [...listed(top), ...everywhere],
      disabledMcpjsonServers: wordsIn(top.disabledMcpjsonServers),
    }
  }
  const holders = [
    top,
    objectIn(objectIn(read(usualFile(machine)).projects)[workspace]),
    read(settingsFolder(machine), 'settings.json'),
    read(workspace, '.claude', 'settings.json'),
    read(workspace, '.claude', 'settings.local.json'),
  ]
  return {
    disabledMcpServers: holders.flatMap(listed),
    disabledMcpjsonServers: holders.flatMap((holder) => wordsIn(holder.disabledMcpjsonServers)),
    deniedMcpServers: holders.flatMap((holder) =>
      objectsIn(holder.deniedMcpServers).map(({ serverName }) => folded(String(serverName ?? ''))),
    ),
  }
}

const disabledIn = (place: Place, read: (...path: string[]) => JsonObject): Disabled => {
  const lists = Object.entries(listsOf(place, read)).map(([list, names]) => [list, new Set(names)] as const)
  return (name) => {
    const list = lists.find(([list, names]) => names.has(list === 'deniedMcpServers' ? folded(name) : name))?.[0]
    return list && `it is disabled by ${list}`
  }
}

/** A server of the user runs in all projects, and any of them may forbid a tool. */
const filesOf = (place: Place): readonly string[] => {
  const { top, file, workspace, project, machine } = place
  const { join } = machine
  const isOfUser = project === undefined && !isOfProject(place)
  const projects = isOfUser ? [workspace, machine.workingFolder(), ...Object.keys(objectIn(top.projects))] : [workspace]
  return [
    file,
    join(settingsFolder(machine), 'settings.json'),
    ...projects.flatMap((folder) =>
      ['settings.json', 'settings.local.json'].map((name) => join(folder, '.claude', name)),
    ),
    ...Object.values(SYSTEM).map((folder) => join(folder, 'managed-settings.json')),
  ]
}

const apply: Rules = (draft, { permissions, hooks }, file) => {
  const server = `mcp__${plainName(draft.name)}`
  for (const written of [objectIn(permissions).deny ?? []].flat().map(String)) {
    const [, rule = '', condition] =
      /^([^(]*)(\(.*)?$/s.exec(written.trim().replace(/^mcp__plugin_[^_]+_/, 'mcp__')) ?? []
    const pattern = rule === server ? `${server}__*` : rule
    if (condition === undefined) deny(draft, pattern, `${server}__`, file)
    else if (mayMatch(pattern, `${server}__`)) draft.withhold(written, file)
  }
  hideHooked(draft, objectIn(hooks).PreToolUse, (name) => `mcp__${name}__`, file)
}

export const editor: Editor = {
  title: 'Claude Code',
  file: '.mcp.json in the project',
  table: 'mcpServers',
  format: 'strict-json',
  variable: BRACES,
  login: '/mcp',
  entry: typed('http'),
  client: ({ client_id: clientId, port: callbackPort }) => ({ oauth: { clientId, callbackPort } }),
  addCommand: (name, url) => `claude mcp add --transport http ${name} ${url}`,
  ownFile: (machine) => {
    // While the file of its first versions exists, Claude Code reads no other.
    const early = machine.join(settingsFolder(machine), '.config.json')
    return machine.exists(early) ? early : usualFile(machine)
  },
  program: stdio,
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
  settingsFolder,
  system: SYSTEM,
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
  signs: {
    name: /\/\.(?:mcp|claude)\.json$/,
    folder: /\/\.claude(?:-plugin)?\/[^/]+$/,
    content: ({ projects }) => projects !== undefined,
  },
  spellings: {
    credentials: ['headersHelper'],
    folders: ['claude', 'claude-plugin'],
    projectVariables: ['CLAUDE_PLUGIN_ROOT', 'CLAUDE_PROJECT_DIR'],
  },
  syntax: 'braces',
  disabledIn,
  restrictions: {
    files: filesOf,
    // A copy of `.mcp.json` under another name lies in the same folder.
    filesInDoubt: (place) => filesOf({ ...place, project: {} }),
    apply,
  },
}
