/** Where each editor keeps the servers of one person for all projects, and how it names a program there. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { JsonObject } from '@rollcall/protocol'
import { type Environment, homeOf } from '@rollcall/terminal'
import type { EditorName } from '@rollcall/utils/editors'

export const ownFileOf = (
  editor: EditorName,
  environment: Environment,
  platform: string = process.platform,
): string => {
  const home = homeOf(environment)
  const config = environment.XDG_CONFIG_HOME || join(home, '.config')
  const roaming = platform === 'win32' ? environment.APPDATA || join(home, 'AppData', 'Roaming') : undefined
  const apps = roaming ?? (platform === 'darwin' ? join(home, 'Library', 'Application Support') : config)
  // Under WSL, over SSH and in a container, VS Code runs a server that has its own settings.
  const desktop = join(apps, 'Code')
  const server = join(home, '.vscode-server')
  const isRemote =
    existsSync(server) && (!existsSync(desktop) || environment.SSH_CONNECTION || environment.WSL_DISTRO_NAME)
  const code = isRemote ? join(server, 'data', 'User') : join(desktop, 'User')
  // Windsurf is now called Devin.
  const devin = join(roaming ?? config, 'devin')
  const windsurf = join(home, '.codeium', 'windsurf')
  // While the file of its first versions exists, Claude Code reads no other.
  const early = join(settingsFolderOf('claude-code', environment), '.config.json')
  // Claude Desktop from Microsoft's store has its own copy of the folder.
  const packaged = join(environment.LOCALAPPDATA ?? home, 'Packages/Claude_pzs8sxrjxfjjc/LocalCache/Roaming/Claude')
  const withComments = join(config, 'opencode', 'opencode.jsonc')
  return {
    'amazon-q': join(home, '.aws', 'amazonq', 'mcp.json'),
    'claude-code': existsSync(early) ? early : join(environment.CLAUDE_CONFIG_DIR || home, '.claude.json'),
    'claude-desktop': join(existsSync(packaged) ? packaged : join(apps, 'Claude'), 'claude_desktop_config.json'),
    codex: join(environment.CODEX_HOME || join(home, '.codex'), 'config.toml'),
    cursor: join(home, '.cursor', 'mcp.json'),
    gemini: join(environment.GEMINI_CLI_HOME || home, '.gemini', 'settings.json'),
    kiro: join(home, '.kiro', 'settings', 'mcp.json'),
    opencode: existsSync(withComments) ? withComments : join(config, 'opencode', 'opencode.json'),
    roo: join(code, 'globalStorage', 'rooveterinaryinc.roo-cline', 'settings', 'mcp_settings.json'),
    vscode: join(code, 'mcp.json'),
    windsurf: join(existsSync(windsurf) && !existsSync(devin) ? windsurf : devin, 'mcp_config.json'),
    zed: roaming === undefined ? join(config, 'zed', 'settings.json') : join(roaming, 'Zed', 'settings.json'),
  }[editor]
}

/** Returns the folder with the person's other settings. */
export const settingsFolderOf = (editor: EditorName, environment: Environment): string =>
  editor === 'claude-code'
    ? environment.CLAUDE_CONFIG_DIR || join(homeOf(environment), '.claude')
    : dirname(ownFileOf(editor, environment))

/** With these, an entry reaches its server. A new entry replaces them, and keeps all others, such as timeouts and permissions. */
export const REACHING: readonly string[] = [
  ...['type', 'command', 'args', 'url', 'httpUrl', 'serverUrl', 'oauth', 'auth'],
  ...['headers', 'http_headers', 'env_http_headers', 'bearer_token_env_var'],
  ...['bearer_token', 'oauth_resource', 'http_headers_helper', 'http_headers_helper_env_vars', 'headersHelper'],
]

export const variablesMemberOf = (editor: EditorName): string => (editor === 'opencode' ? 'environment' : 'env')

export const programMembers = (editor: EditorName, command: string, args: readonly string[]): JsonObject => {
  if (editor === 'opencode') return { type: 'local', command: [command, ...args] }
  return { ...((editor === 'claude-code' || editor === 'vscode') && { type: 'stdio' }), command, args }
}
