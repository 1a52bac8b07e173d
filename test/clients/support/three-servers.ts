/** Three MCP servers with nine tools, of which a selection takes five. One can die, and one can hang. */
import { startLedger, toolOf } from '../../../packages/calls/calls/test/nodes/support/ledger.ts'

const TOOLS = {
  ledger: ['get_balance', 'list_invoices', 'delete_account'],
  desk: ['get_ticket', 'get_user', 'close_ticket'],
  wiki: ['search', 'edit', 'purge'],
}

export const threeServers = async (team) => {
  const servers = {}
  for (const [name, tools] of Object.entries(TOOLS)) {
    const server = await startLedger()
    server.tools = tools.map((tool) => toolOf(tool, `Runs ${tool}.`))
    server.results['tools/call'] = (params) => ({ content: [{ type: 'text', text: `${name} ran ${params.name}` }] })
    servers[name] = server
  }
  const items = ['desk:get_*', 'ledger:get_balance', 'ledger:list_invoices', 'wiki:search']
  const five = ['desk_get_ticket', 'desk_get_user', 'ledger_get_balance', 'ledger_list_invoices', 'wiki_search']
  return {
    /** The entries of a watcher. */
    services: Object.entries(servers).map(([name, { url }]) => ({ name, url, callable: true })),
    selection: items.map((item) => `${team}/${item}`).join(),
    /** The listed names of the selected tools. */
    five: five.map((name) => `${team}_${name}`),
    /** What each of them answers. */
    results: five.map((name) => name.replace('_', ' ran ')),
    /** Ends `desk`, and makes `wiki` take requests without ever answering. */
    breakTwo: () => {
      servers.desk.close()
      for (const method of ['server/discover', 'initialize', 'ping', 'tools/list', 'tools/call'])
        servers.wiki.results[method] = () => new Promise(() => undefined)
    },
    close: () => {
      for (const server of Object.values(servers)) server.close()
    },
  }
}
