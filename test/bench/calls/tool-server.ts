/** A server of the official SDK with sessions: `tool-server.ts PORT TOOLS`. It has `echo`, and other tools of a usual size. */
import { McpServer } from '@modelcontextprotocol/server'
import { z } from 'zod'
import { httpWorkshop } from '../../../packages/calls/calls/test/nodes/support/servers.ts'

const [port, count] = process.argv.slice(2).map(Number)
const inputSchema = z.object({
  text: z.string().describe('The words to look for.'),
  limit: z.number().optional().describe('The greatest number of results.'),
})

const makeServer = () => {
  const server = new McpServer({ name: 'shop', version: '1' })
  for (let at = 0; at < count; at++)
    server.registerTool(
      at === 0 ? 'echo' : `find_orders_${at}`,
      { description: `Finds the orders of shop ${at} that have these words, newest first.`, inputSchema },
      ({ text }) => ({ content: [{ type: 'text', text }] }),
    )
  return server
}

await httpWorkshop({ port, makeServer })
