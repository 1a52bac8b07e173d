import type { Editor } from '../editor.ts'
import { codeFolderOf, ENV, projectFirst, typed } from '../shared.ts'

export const editor: Editor = {
  title: 'Roo Code',
  otherNames: ['roo-code'],
  file: '.roo/mcp.json',
  table: 'mcpServers',
  variable: ENV,
  entry: typed('streamable-http'),
  ownFile: (machine) =>
    machine.join(codeFolderOf(machine), 'globalStorage', 'rooveterinaryinc.roo-cline', 'settings', 'mcp_settings.json'),
  layers: projectFirst('.roo/mcp.json'),
  signs: { folder: /\/\.roo\/mcp\.json$/ },
  spellings: { folders: ['roo'] },
  syntax: 'braces',
}
