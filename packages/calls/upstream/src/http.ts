/** Only what MCP over HTTP needs, for a program that must start quickly and stay small. */
export { following, type Part } from './channels/channel.ts'
export { eventsIn, fieldOf } from './channels/events.ts'
export { paramHeaders } from './client/param-headers.ts'
export { type PlainResponse, plainFetch, statusInWords, wholeText } from './http/plain-fetch.ts'
export { networkReason } from './http/request.ts'
export { routeTo } from './http/route.ts'
export type { HeaderMap } from './types.ts'
