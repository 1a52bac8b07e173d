import { agents } from './calls/agents.ts'
import { bridge } from './calls/bridge.ts'
import { callers } from './calls/callers.ts'
import { commands } from './calls/commands.ts'
import { conformance } from './calls/conformance.ts'
import { flood } from './calls/flood.ts'
import { frameworks } from './calls/frameworks.ts'
import { gateways } from './calls/gateways.ts'
import { greeting } from './calls/greeting.ts'
import { guards } from './calls/guards.ts'
import { kills } from './calls/kills.ts'
import { loginConformance } from './calls/login-conformance.ts'
import { logins } from './calls/logins.ts'
import { rekey } from './calls/rekey.ts'
import { rules } from './calls/rules.ts'
import { selection } from './calls/selection.ts'
import { speed } from './calls/speed.ts'
import { taskKills } from './calls/task-kills.ts'
import { editors } from './editors/editors.ts'

export const calls = [
  { name: 'calls', what: 'calls of a tool through two nodes and a watcher, beside direct ones', run: speed },
  {
    name: 'gateways',
    argument: 'VERSION',
    what: 'calls through one node, beside direct ones, other gateways and a release',
    run: gateways,
  },
  {
    name: 'flood',
    argument: 'VERSION',
    what: 'calls and a disable while another caller floods the node with searches, beside a release',
    run: flood,
  },
  {
    name: 'calls-kills',
    what: '5,000 calls of a tool while servers, watchers and nodes are killed',
    run: kills(false),
  },
  {
    name: 'task-kills',
    what: '200 tasks of a minute while nodes and the watcher are restarted and killed',
    run: taskKills,
  },
  { name: 'selection', what: 'the list of 50 selected tools of 20 servers, beside that of one server', run: selection },
  { name: 'frameworks', what: 'agents of six frameworks, called directly and through a node', run: frameworks },
  { name: 'rekey', what: 'calls, registrations and restrictions while three nodes get a new cluster key', run: rekey },
  { name: 'address-kills', what: 'the same at the own address of the service', run: kills(true) },
  {
    name: 'calls-callers',
    what: 'processes and memory after 1,000 callers of a server over stdio',
    run: callers('callAs'),
  },
  {
    name: 'address-callers',
    what: 'the same after 1,000 sessions whose clients have vanished',
    run: callers('visitAs'),
  },
  { name: 'agents', what: '1,000 open tasks, and agents that misbehave or are offline', run: agents },
  { name: 'conformance', what: "MCP's conformance suite, directly and through rollcall", run: conformance },
  {
    name: 'logins',
    what: '2,000 calls of 20 people with short tokens, while nodes and the watcher restart',
    run: logins,
  },
  {
    name: 'login-conformance',
    what: "the scenarios on authorization of MCP's conformance suite",
    run: loginConformance,
  },
  { name: 'greeting', what: '`initialize` at /mcp with 8,327 callable tools, beside `ping`', run: greeting },
  { name: 'rules', what: 'a call and a search with 10,000 rules, beside 1,000', run: rules },
  {
    name: 'guards',
    argument: 'VERSION',
    what: 'calls under 10,000 rules and through the relay, beside a release, and a call with a guard beside one without',
    run: guards,
  },
  {
    name: 'bridge',
    what: 'start and memory of `rollcall mcp`, beside an official server and an idle process',
    run: bridge,
  },
  { name: 'commands', what: 'CPU time of short commands, beside an empty program', run: commands },
  { name: 'editors', what: 'four real editors with the entries of `rollcall connect`', run: editors },
]
