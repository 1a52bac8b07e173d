/** A server of the official SDK with sessions and 50 tools of a usual size. Its arguments are the port, and `usual` or `lean`. */
import { McpServer, Server } from '@modelcontextprotocol/server'
import { z } from 'zod'
import { httpWorkshop } from '../../../packages/calls/calls/test/nodes/support/servers.ts'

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

/** As the SDK's manual shows it. */
const usual = () => {
  const server = new McpServer({ name: 'fifty', version: '1' })
  for (const { name, description, inputSchema } of tools)
    server.registerTool(name, { description, inputSchema: z.fromJSONSchema(inputSchema) }, () => ({ content: [] }))
  return server
}

/** It answers with a finished list, so no server of the SDK is faster. */
const lean = () => {
  const server = new Server({ name: 'fifty', version: '1' }, { capabilities: { tools: {} } })
  server.setRequestHandler('tools/list', () => ({ tools }))
  return server
}

await httpWorkshop({ port: Number(process.argv[2]), makeServer: { usual, lean }[process.argv[3]] })
