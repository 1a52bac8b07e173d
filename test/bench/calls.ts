import { callers } from './calls/callers.ts'
import { kills } from './calls/kills.ts'
import { publicServers } from './calls/public-servers.ts'
import { speed } from './calls/speed.ts'

export const calls = [
  { name: 'calls', what: 'calls of a tool through two nodes and a watcher, beside direct ones', run: speed },
  { name: 'calls-kills', what: '5,000 calls of a tool while servers, watchers and nodes are killed', run: kills },
  { name: 'calls-callers', what: 'processes and memory after 1,000 callers of a server over stdio', run: callers },
  { name: 'calls-public', what: 'the official MCP clients with six public servers', run: publicServers },
]
