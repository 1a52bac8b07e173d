import type { Editor } from '../editor.ts'
import { codeFolderOf, ENV, inProject, OWN, stdio, typed } from '../shared.ts'
import { objectIn } from '../values.ts'

export const editor: Editor = {
  title: 'VS Code',
  otherNames: ['code', 'vs-code'],
  file: '.vscode/mcp.json',
  table: 'servers',
  variable: ENV,
  entry: typed('http'),
  ownFile: (machine) => machine.join(codeFolderOf(machine), 'mcp.json'),
  program: stdio,
  layers: [...inProject('.vscode/mcp.json'), { in: 'project', file: '.mcp.json', table: 'mcpServers' }, OWN],
  signs: { table: true },
  spellings: { folders: ['vscode', 'devcontainer'] },
  syntax: 'braces',
  expandsHome: true,
  // The file of a workspace, and that of a container for development.
  holdersIn: ({ settings, customizations }) => [objectIn(settings).mcp, objectIn(objectIn(customizations).vscode).mcp],
}
