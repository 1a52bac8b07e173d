import type { Editor, Rules } from '../editor.ts'
import { deny } from '../patterns.ts'
import { ENV, projectFirst, untyped } from '../shared.ts'
import { objectIn, wordsIn } from '../values.ts'

const apply: Rules = (draft, { permissions }, file) => {
  for (const rule of wordsIn(objectIn(permissions).deny)) {
    const [, pattern] = /^Mcp\((.*)\)$/i.exec(rule.trim().replace(/\s*([(:)])\s*/g, '$1')) ?? []
    if (pattern !== undefined) deny(draft, pattern.includes(':') ? pattern : `${pattern}:*`, `${draft.name}:`, file)
  }
}

export const editor: Editor = {
  title: 'Cursor',
  file: '.cursor/mcp.json in the project, or ~/.cursor/mcp.json',
  table: 'mcpServers',
  variable: ENV,
  entry: untyped,
  client: ({ client_id: id }) => ({ auth: id && { CLIENT_ID: id } }),
  ownFile: ({ home, join }) => join(home, '.cursor', 'mcp.json'),
  layers: projectFirst('.cursor/mcp.json'),
  signs: { commonName: /\/mcp\.json$/, isDoubtfulInProject: true },
  spellings: { folders: ['cursor'], clientId: ['CLIENT_ID'], clientSecret: ['CLIENT_SECRET'] },
  syntax: 'braces',
  restrictions: {
    files: ({ workspace, machine: { home, join } }) => [
      join(workspace, '.cursor', 'cli.json'),
      join(home, '.cursor', 'cli-config.json'),
    ],
    apply,
  },
}
