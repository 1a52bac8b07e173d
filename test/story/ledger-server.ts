/** A server of the official SDK that reads a SQLite file for each call. Arguments: its name, and that file. It prints its URL. */
import { DatabaseSync } from 'node:sqlite'
import { McpServer } from '@modelcontextprotocol/server'
import { httpWorkshop } from '../../packages/calls/calls/test/nodes/support/servers.ts'

const [name, file] = process.argv.slice(2)

const makeServer = () => {
  const server = new McpServer({ name: 'ledger', version: '1.0.0' })
  server.registerTool('get_balance', { description: 'Returns the balance of the account.' }, () => {
    using database = new DatabaseSync(file, { readOnly: true })
    const { cents } = database.prepare('SELECT cents FROM balance').get()
    return { content: [{ type: 'text', text: `${cents} from ${name}` }] }
  })
  return server
}

console.log((await httpWorkshop({ makeServer })).url)
