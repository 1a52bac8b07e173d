/**
 * Alerts without a leader. `watch` compares the registry with a replicated `ledger` and adds an event for each difference.
 * `send` delivers the events that the ledger does not list as delivered. Nodes take turns in both.
 */
export { AlertService } from './alert-service.ts'
export type { AlertSettings, AlertsInit, Post, PostAnswer, PostRequest, ReceiverSettings } from './init.ts'
export { post } from './send/post.ts'
