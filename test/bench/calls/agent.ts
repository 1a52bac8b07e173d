/** The test agent as a process, which prints its URL. */
import { startAgent } from '../../../packages/calls/calls/test/nodes/support/agent.ts'

console.log((await startAgent()).url)
