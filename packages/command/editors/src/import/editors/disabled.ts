/** Finds the servers that an editor has turned off outside their own entries, also in its other files. */
import { join } from 'node:path'
import type { Json, JsonObject } from '@rollcall/protocol'
import { homeOf } from '@rollcall/terminal'
import { objectIn, objectsIn, type Reading, wordsIn } from '../found.ts'
import { originalOf, type Place } from './editor.ts'
import { settingsAt } from './settings.ts'

/** Returns why the editor does not use a server. */
export type Disabled = (name: string) => string | undefined

type Lists = Readonly<Record<string, readonly string[]>>

export const disabledIn = (place: Place, reading: Reading): Disabled => {
  const read = (...path: string[]): JsonObject => {
    const settings = settingsAt(join(...path), reading)
    if (typeof settings !== 'string') return settings
    reading.notes.add(`may have servers that are disabled in a file that cannot be read: ${settings}`)
    return {}
  }
  const lists = Object.entries({ ...ofClaudeCode(place, read), ...ofGemini(place, read) }).map(
    ([list, names]) => [list, new Set(names)] as const,
  )
  const allowed = objectIn(place.top.mcp).allowed ?? place.top.allowMCPServers
  const only = new Set(wordsIn(allowed).map(folded))
  return (name) => {
    const list = lists.find(([list, names]) => names.has(list.startsWith('disabled') ? name : folded(name)))?.[0]
    if (list !== undefined) return `it is disabled by ${list}`
    return only.size > 0 && !only.has(folded(name)) ? 'it is disabled: mcp.allowed does not name it' : undefined
  }
}

/** Gemini CLI ignores the case of names. */
const folded = (name: string): string => name.trim().toLowerCase()

const ofClaudeCode = (place: Place, read: (...path: string[]) => JsonObject): Lists => {
  const { top, file, workspace, project, environment } = place
  const listed = (holder: Json | undefined): readonly string[] => wordsIn(objectIn(holder).disabledMcpServers)
  if (project !== undefined) return { disabledMcpServers: listed(project) }
  if (!/[\\/]\.mcp\.json$/.test(originalOf(file))) {
    // A server of the user is turned off for each project. It is in use while another project has it on.
    const projects = objectIn(top.projects)
    const here = projects[process.cwd()]
    const [first = [], ...others] = (here === undefined ? Object.values(projects) : [here]).map(listed)
    const everywhere = first.filter((name) => others.every((names) => names.includes(name)))
    return {
      disabledMcpServers: [...listed(top), ...everywhere],
      disabledMcpjsonServers: wordsIn(top.disabledMcpjsonServers),
    }
  }
  const [home, moved] = [homeOf(environment), environment.CLAUDE_CONFIG_DIR]
  const holders = [
    top,
    objectIn(objectIn(read(moved || home, '.claude.json').projects)[workspace]),
    read(moved || join(home, '.claude'), 'settings.json'),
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

const ofGemini = ({ editor, top, environment }: Place, read: (...path: string[]) => JsonObject): Lists => {
  const ofUser = (name: string): JsonObject =>
    editor === 'gemini' ? read(environment.GEMINI_CLI_HOME || homeOf(environment), '.gemini', name) : {}
  const excluded = [top, ofUser('settings.json')].flatMap((settings) =>
    wordsIn(objectIn(settings.mcp).excluded ?? settings.excludeMCPServers),
  )
  const switches = Object.entries(ofUser('mcp-server-enablement.json'))
  return {
    'mcp.excluded': excluded.map(folded),
    'gemini mcp disable': switches.flatMap(([name, state]) => (objectIn(state).enabled === false ? folded(name) : [])),
  }
}
