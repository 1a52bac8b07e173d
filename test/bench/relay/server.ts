/** The server behind the tunnels. It prints its port. */
import { startAgentServer } from '../../../packages/calls/calls/test/nodes/relay/support/agent-server.ts'

console.log((await startAgentServer('agent')).port)
