/** A server of the official SDK over stdio, whose account is that of the key in its environment. */
import { McpServer } from '@modelcontextprotocol/server'
import { StdioServerTransport } from '@modelcontextprotocol/server/stdio'

const user = /^key-of-(\w+)$/.exec(process.env.NOTES_KEY ?? '')?.[1]
if (user === undefined) throw new Error('NOTES_KEY is missing or invalid')
const server = new McpServer({ name: 'keyed-notes', version: '1' })
server.registerTool('whoami', { description: 'Names the account.' }, () => ({
  content: [{ type: 'text', text: user }],
}))
await server.connect(new StdioServerTransport())
