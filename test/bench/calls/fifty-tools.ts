/** A server of the official SDK with sessions and 50 tools of a usual size. Its argument is the port. */
import { Server } from '@modelcontextprotocol/server'
import { httpWorkshop } from '../../../packages/calls/test/nodes/support/servers.ts'

const tools = Array.from({ length: 50 }, (_, at) => ({
  name: `tool_${at}`,
  description: `Returns the records of kind ${at} that match a filter, newest first, with their owners and the time of their last change.`,
  inputSchema: {
    type: 'object',
    properties: {
      filter: { type: 'string', description: 'Words that a record must have.' },
      limit: { type: 'integer', description: 'The most records to return.', minimum: 1 },
      state: { type: 'string', enum: ['open', 'closed', 'all'] },
    },
    required: ['filter'],
  },
}))

/** It answers with a finished list. The usual `McpServer` converts its schemas for each request, and is slower. */
const makeServer = () => {
  const server = new Server({ name: 'fifty', version: '1' }, { capabilities: { tools: {} } })
  server.setRequestHandler('tools/list', () => ({ tools }))
  return server
}

await httpWorkshop({ port: Number(process.argv[2]), makeServer })
