import type { Editor, EditorClient, Headers } from '../editor.ts'
import { OWN } from '../shared.ts'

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

export const editor: Editor = {
  title: 'Claude Desktop',
  file: 'claude_desktop_config.json (Settings, Developer, Edit Config)',
  table: 'mcpServers',
  entry: bridged,
  client: (client, url) => bridged(url, undefined, client),
  ownFile: ({ environment, home, apps, exists, join }) => {
    // Claude Desktop from Microsoft's store has its own copy of the folder.
    const packaged = join(environment.LOCALAPPDATA ?? home, 'Packages/Claude_pzs8sxrjxfjjc/LocalCache/Roaming/Claude')
    return join(exists(packaged) ? packaged : join(apps, 'Claude'), 'claude_desktop_config.json')
  },
  layers: [OWN],
  signs: { name: /\/claude_desktop_config\.json$/ },
  syntax: 'none',
}
