/** The API of the registry: routes, heartbeat sockets and event feeds in front of the `Registry` port. */

export { auditRecordJson } from './api/audit.ts'
export { createGateway } from './gateway.ts'
export type { Gateway, GatewayInit } from './init.ts'
