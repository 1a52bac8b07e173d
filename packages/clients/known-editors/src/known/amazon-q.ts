import type { Editor } from '../editor.ts'
import { AGENT_RESTRICTIONS, projectFirst, typed } from '../shared.ts'

export const editor: Editor = {
  title: 'Amazon Q',
  file: '.amazonq/mcp.json',
  table: 'mcpServers',
  entry: typed('http'),
  ownFile: ({ home, join }) => join(home, '.aws', 'amazonq', 'mcp.json'),
  layers: projectFirst('.amazonq/default.json', '.amazonq/mcp.json'),
  signs: { folder: /[/.]amazonq\/(?:(?:cli-)?agents\/)?[^/]+$/ },
  spellings: { folders: ['amazonq'] },
  syntax: 'braces',
  restrictions: AGENT_RESTRICTIONS,
}
