// An MCP server over stdio, with one tool that reads and one that writes.
import { McpServer } from '@modelcontextprotocol/server'
import { serveStdio } from '@modelcontextprotocol/server/stdio'

const answer = (text) => () => ({ content: [{ type: 'text', text }] })

serveStdio(() => {
  const server = new McpServer({ name: 'notes', version: '1' })
  server.registerTool(
    'read_note',
    { description: 'Reads a note.', annotations: { readOnlyHint: true } },
    answer('milk'),
  )
  server.registerTool('write_note', { description: 'Writes a note.' }, answer('saved'))
  return server
})
