import type { Disabled, Editor, Layer, Machine, Place, Rules } from '../editor.ts'
import { deny, hideHooked, matches, mayMatch, plainName } from '../patterns.ts'
import { BRACES, folded, OWN, withRedirect } from '../shared.ts'
import { type JsonObject, objectIn, objectsIn, wordsIn } from '../values.ts'

const LAYERS: readonly Layer[] = [
  { in: 'system', file: 'settings.json', variable: 'GEMINI_CLI_SYSTEM_SETTINGS_PATH' },
  { in: 'project', file: '.gemini/settings.json' },
  OWN,
]

const SYSTEM = {
  linux: '/etc/gemini-cli',
  darwin: '/Library/Application Support/GeminiCli',
  win32: 'C:\\ProgramData\\gemini-cli',
}

const folderOf = ({ environment, home, join }: Machine): string => join(environment.GEMINI_CLI_HOME || home, '.gemini')

/** Gemini CLI ignores the case of names. */
const disabledIn = ({ top, machine }: Place, read: (...path: string[]) => JsonObject, isOwn: boolean): Disabled => {
  const ofUser = (name: string): JsonObject => (isOwn ? read(folderOf(machine), name) : {})
  const excluded = new Set(
    [top, ofUser('settings.json')].flatMap((settings) =>
      wordsIn(objectIn(settings.mcp).excluded ?? settings.excludeMCPServers).map(folded),
    ),
  )
  const switches = Object.entries(ofUser('mcp-server-enablement.json'))
  const off = new Set(switches.flatMap(([name, state]) => (objectIn(state).enabled === false ? folded(name) : [])))
  const only = new Set(wordsIn(objectIn(top.mcp).allowed ?? top.allowMCPServers).map(folded))
  return (written) => {
    const name = folded(written)
    if (excluded.has(name)) return 'it is disabled by mcp.excluded'
    if (off.has(name)) return 'it is disabled by gemini mcp disable'
    return only.size > 0 && !only.has(name) ? 'it is disabled: mcp.allowed does not name it' : undefined
  }
}

const files = (
  { file, workspace, machine }: Place,
  tomlFilesIn: (folder: string) => readonly string[],
): readonly string[] => {
  const { join } = machine
  const folders = [folderOf(machine), join(workspace, '.gemini'), SYSTEM.linux, SYSTEM.darwin]
  const policies = folders.flatMap((folder) => tomlFilesIn(join(folder, 'policies')))
  return [file, ...folders.map((folder) => join(folder, 'settings.json')), ...policies]
}

/** Its own tools that people exclude most. Any other name may be that of an MCP tool. */
const OWN_TOOLS = /^(?:run_shell_command|google_web_search|save_memory|write_todos|[A-Z]\w*Tool)$/

const apply: Rules = (draft, { tools, excludeTools, hooks, rule: policy }, file) => {
  hideHooked(draft, objectIn(hooks).BeforeTool, (name) => `mcp_${name}_`, file)
  const prefixes = [`mcp_${plainName(draft.name)}_`, `${plainName(draft.name)}__`]
  for (const pattern of [...wordsIn(objectIn(tools).exclude), ...wordsIn(excludeTools)]) {
    if (OWN_TOOLS.test(pattern)) continue
    const prefix = prefixes.find((one) => mayMatch(pattern, one))
    if (!pattern.includes('(')) for (const start of ['', ...prefixes]) deny(draft, pattern, start, file)
    else if (prefix !== undefined) draft.withhold(pattern, file)
  }
  for (const { decision, mcpName, toolName = '*', argsPattern, toolAnnotations } of objectsIn(policy)) {
    if (decision !== 'deny' || (mcpName !== undefined && !matches(String(mcpName), draft.name))) continue
    const prefix = mcpName === undefined ? (prefixes[0] ?? '') : ''
    for (const pattern of wordsIn([toolName].flat()).filter((one) => mayMatch(one, prefix)))
      if ((argsPattern ?? toolAnnotations) === undefined) deny(draft, pattern, prefix, file)
      else draft.withhold(`the rule on arguments or annotations of ${pattern}`, file)
  }
}

export const editor: Editor = {
  title: 'Gemini CLI',
  otherNames: ['gemini-cli'],
  file: '.gemini/settings.json in the project, or ~/.gemini/settings.json',
  table: 'mcpServers',
  variable: BRACES,
  login: '/mcp auth NAME',
  entry: (httpUrl, headers) => ({ httpUrl, headers }),
  client: withRedirect('http://localhost:PORT/oauth/callback'),
  ownFile: (machine) => machine.join(folderOf(machine), 'settings.json'),
  layers: LAYERS,
  system: SYSTEM,
  switches: { in: LAYERS, never: ['mcp.excluded'], only: 'mcp.allowed' },
  signs: { commonName: /\/(?:settings|gemini-extension)\.json$/ },
  spellings: {
    url: ['httpUrl', 'url'],
    showing: ['includeTools'],
    hiding: ['excludeTools'],
    folders: ['gemini'],
    projectVariables: ['workspacePath', 'extensionPath'],
  },
  syntax: 'shell',
  envFiles: ['.gemini/.env', '.env'],
  disabledIn,
  restrictions: { files, apply },
}
