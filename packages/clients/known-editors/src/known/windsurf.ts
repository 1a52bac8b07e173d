import type { Editor } from '../editor.ts'
import { ENV, projectFirst } from '../shared.ts'

export const editor: Editor = {
  title: 'Windsurf',
  otherNames: ['devin'],
  file: '~/.config/devin/mcp_config.json, or ~/.codeium/windsurf/mcp_config.json in older versions',
  table: 'mcpServers',
  variable: ENV,
  entry: (serverUrl, headers) => ({ serverUrl, headers }),
  ownFile: ({ home, config, roaming, exists, join }) => {
    // Windsurf is now called Devin.
    const devin = join(roaming ?? config, 'devin')
    const windsurf = join(home, '.codeium', 'windsurf')
    return join(exists(windsurf) && !exists(devin) ? windsurf : devin, 'mcp_config.json')
  },
  layers: projectFirst('.devin/mcp_config.json'),
  signs: { commonName: /\/mcp_config\.json$/ },
  spellings: { url: ['serverUrl'], hiding: ['disabledTools'], folders: ['windsurf'] },
  syntax: 'braces',
}
