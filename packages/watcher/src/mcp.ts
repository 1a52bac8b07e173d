/** For `rollcall call`, which reads a server as the probes do. Loading the official client is slow: import this on demand. */
export { LOST_ANSWER, untilAborted } from './channels/channel.ts'
export { listTools } from './probes/mcp-client.ts'
export { Connection } from './probes/mcp-http.ts'
export { webStreamOf } from './probes/plain-fetch.ts'
export { TOOL_MEMBERS } from './probes/tool-list.ts'
export { pick } from './probes/tools.ts'
