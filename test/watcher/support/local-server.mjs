// An MCP server over stdio, with one tool.
import { McpServer } from '@modelcontextprotocol/server'
import { serveStdio } from '@modelcontextprotocol/server/stdio'

serveStdio(() => {
  const server = new McpServer({ name: 'local', version: '1' })
  server.registerTool('high_water', { description: 'Next high water.' }, () => ({ content: [] }))
  return server
})
