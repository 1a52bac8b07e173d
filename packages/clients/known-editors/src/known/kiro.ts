import type { Editor } from '../editor.ts'
import { AGENT_RESTRICTIONS, BRACES, projectFirst, untyped } from '../shared.ts'

export const editor: Editor = {
  title: 'Kiro',
  file: '.kiro/settings/mcp.json',
  table: 'mcpServers',
  variable: BRACES,
  entry: untyped,
  ownFile: ({ home, join }) => join(home, '.kiro', 'settings', 'mcp.json'),
  layers: projectFirst('.kiro/settings/mcp.json'),
  signs: { folder: /\/\.kiro\/(?:settings|agents)\/[^/]+$/ },
  spellings: { folders: ['kiro'] },
  syntax: 'braces',
  restrictions: AGENT_RESTRICTIONS,
}
