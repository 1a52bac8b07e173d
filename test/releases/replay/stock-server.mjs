// An MCP server over stdio whose results are JSON, as scripts want them. It counts in the warehouse that its variable names.
import { McpServer } from '@modelcontextprotocol/server'
import { serveStdio } from '@modelcontextprotocol/server/stdio'
import { z } from 'zod'

const json = (value) => [{ type: 'text', text: JSON.stringify(value) }]
const stock = { warehouse: process.env.WAREHOUSE ?? 'main', kettles: 7 }

serveStdio(() => {
  const server = new McpServer({ name: 'stock', version: '1' })
  server.registerTool('count', { annotations: { readOnlyHint: true } }, () => ({
    content: json(stock),
    structuredContent: stock,
  }))
  server.registerTool('order', { inputSchema: z.object({ kettles: z.number() }) }, () => ({
    content: json({ error: 'sold out' }),
    isError: true,
  }))
  server.registerTool('photo', {}, () => ({
    content: [{ type: 'image', data: 'iVBORw0KGgo=', mimeType: 'image/png' }, ...json({ shelf: 4 })],
  }))
  server.registerResource('shelves', 'stock://shelves', {}, ({ href }) => ({ contents: [{ uri: href, text: 'four' }] }))
  return server
})
