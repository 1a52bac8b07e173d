/**
 * The one way of a node to other HTTP servers. The caller names its limits and its rule for addresses.
 *
 * @example
 * const answer = await send({ url: 'https://agent.example/card', isAllowed: isPublicAddress, signal })
 * const bytes = await readUpTo(answer.body, 65_536)
 */
export { isPublicAddress } from './addresses.ts'
export { readUpTo } from './body.ts'
export { openTunnel } from './connect.ts'
export { OutboundError, viaOf } from './error.ts'
export { type Resolve, systemResolve } from './lookup.ts'
export { type Answer, ConnectionPool, type Outgoing, send } from './send.ts'
