/**
 * Error codes returned by the API. The server, the client, the command line and docs/errors.md share this table. Append
 * only: a published code never changes its meaning.
 *
 * - `http`: HTTP status code.
 * - `exit`: exit code of the command (0 ok, 1 failed, 2 usage, 3 not found, 4 rejected, 5 unreachable).
 * - `retryable`: true if the same request may succeed later without changes.
 */
export const ERRORS = {
  malformed: {
    http: 400,
    exit: 1,
    retryable: false,
    meaning: 'The request is malformed.',
    remedy: 'Compare the request with the API documentation.',
  },
  signature_invalid: {
    http: 401,
    exit: 4,
    retryable: false,
    meaning: 'The signature is not valid for the key.',
    remedy: 'Sign the documented bytes with the registered key.',
  },
  unauthenticated: {
    http: 401,
    exit: 4,
    retryable: false,
    meaning: 'The request lacks a valid token, or the signature that a write needs.',
    remedy:
      'Send a valid token; commands read --token, --token-file, ROLLCALL_TOKEN, ROLLCALL_TOKEN_FILE and what `rollcall login` saved.',
  },
  forbidden: {
    http: 403,
    exit: 4,
    retryable: false,
    meaning: 'The sender has no permission for this operation.',
    remedy: 'Use a token that allows it, or act as the owner.',
  },
  entity_not_found: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: 'No entity with this id is registered.',
    remedy: 'Register the instance.',
  },
  entity_deregistered: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: 'The entity was deregistered by its owner.',
    remedy: 'Register the instance again if it should exist.',
  },
  developer_not_found: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: 'No developer with this id or handle is known.',
    remedy: 'Create the team, or register its key or an instance that the key owns.',
  },
  not_found: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: 'No resource exists at this path.',
    remedy: 'Check the name, id or path.',
  },
  conflict_duplicate_name: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning: 'The name belongs to another entity of this developer, or the handle belongs to another developer.',
    remedy: 'Choose another one, or ask the holder to release it.',
  },
  already_registered: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning: 'The entity or developer is already registered.',
    remedy: 'Send an update instead.',
  },
  stale_write: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning: 'issued_at is not later than the newest operation accepted for this entity or developer.',
    remedy: 'Sign the request again with the current time.',
  },
  form_mismatch: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning: 'The request and the registration use different forms, native and Zynd.',
    remedy: 'Use the form of the registration, or register again in the native form.',
  },
  payload_too_large: {
    http: 413,
    exit: 4,
    retryable: false,
    meaning: 'The request is larger than the limit.',
    remedy: 'Send a smaller request.',
  },
  validation_failed: {
    http: 422,
    exit: 4,
    retryable: false,
    meaning: 'A field has an invalid value.',
    remedy: 'Correct the field named in the message.',
  },
  id_mismatch: {
    http: 422,
    exit: 4,
    retryable: false,
    meaning: 'The id is not derived from the public key.',
    remedy: 'Derive the id from the key.',
  },
  clock_skew: {
    http: 422,
    exit: 4,
    retryable: true,
    meaning: "A signed time differs from the node's clock by more than the allowed skew.",
    remedy: "Correct the local clock; the Date header of the response shows the node's time.",
  },
  protocol_incompatible: {
    http: 426,
    exit: 4,
    retryable: false,
    meaning: 'Client and node have no protocol version in common.',
    remedy: 'Upgrade the older of the two.',
  },
  rate_limited: {
    http: 429,
    exit: 4,
    retryable: true,
    meaning: 'A limit was reached.',
    remedy: 'Wait, and try again. A Retry-After header says for how long.',
  },
  internal_error: {
    http: 500,
    exit: 1,
    retryable: true,
    meaning: 'The node failed. Its log has the cause under the request id.',
    remedy: 'Report the request id to the operator.',
  },
  node_not_ready: {
    http: 503,
    exit: 5,
    retryable: true,
    meaning: 'The node is starting, syncing or stopping. The request was not applied.',
    remedy: 'Retry in a moment or use another node.',
  },
  overloaded: {
    http: 503,
    exit: 5,
    retryable: true,
    meaning: 'The node has more requests than it can process. The request was not applied.',
    remedy: 'Try again in a few seconds, or use another node.',
  },
  agent_offline: {
    http: 503,
    exit: 5,
    retryable: true,
    meaning: 'The agent cannot be reached.',
    remedy: 'Retry when the agent is healthy.',
  },
  storage_unavailable: {
    http: 503,
    exit: 5,
    retryable: true,
    meaning: 'The node could not write to its store. The request was not applied.',
    remedy: 'Ask another node, or free space on the disk of this one.',
  },
  method_not_allowed: {
    http: 405,
    exit: 1,
    retryable: false,
    meaning: 'The path does not support this method.',
    remedy: 'Use a method listed in the Allow header.',
  },
  card_unavailable: {
    http: 404,
    exit: 3,
    retryable: true,
    meaning: "The agent's card could not be fetched and is not cached.",
    remedy: 'See the reason in the details. Retry in a moment, or fetch the card from the agent.',
  },
  card_too_large: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: "The agent's card is larger than this node accepts.",
    remedy: 'Reduce the card to cards.max_bytes, which is at most 1 MiB.',
  },
  card_invalid: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: "The agent's card is not signed with the registered key.",
    remedy: 'Sign the card with the key of the instance, and set its id and key in x-zynd.',
  },
  banned: {
    http: 403,
    exit: 4,
    retryable: false,
    meaning: 'The operator of the registry banned this entity or its developer.',
    remedy: 'Contact the operator.',
  },
  removed: {
    http: 403,
    exit: 4,
    retryable: false,
    meaning: 'The operator removed this entity or its developer after the request was signed.',
    remedy: 'Sign the request again with the current time.',
  },
  service_not_found: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: 'No service with this id or name exists.',
    remedy: 'Check the name with `rollcall ls`, or create the service.',
  },
  secret_revoked: {
    http: 403,
    exit: 4,
    retryable: false,
    meaning: 'The secret does not belong to the service, or no longer does.',
    remedy: 'Use the secret that `rollcall service rotate` or `rollcall service create` printed last.',
  },
  registry_full: {
    http: 507,
    exit: 5,
    retryable: true,
    meaning: 'The node has reached its limit of entries. It continues to serve existing ones.',
    remedy: 'Use another node, or ask the operator to raise limits.entities or remove unused registrations.',
  },
  quota_exceeded: {
    http: 403,
    exit: 4,
    retryable: false,
    meaning: "The developer has reached the node's limit of entities.",
    remedy: 'Deregister some instances, or ask the operator to raise limits.entities_per_developer.',
  },
  timeout: {
    http: 504,
    exit: 5,
    retryable: true,
    meaning: 'The request timed out, or waits for a disk that fails. It may still be applied.',
    remedy: 'Retry the request.',
  },
  feature_unavailable: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning: 'The request needs a feature that some nodes of the cluster lack.',
    remedy: 'Upgrade the nodes that the message names.',
  },
  call_interrupted: {
    http: 502,
    exit: 5,
    retryable: false,
    meaning: 'The call broke off after it was sent. The server may have run it.',
    remedy: 'Repeat the call only if running it twice does no harm.',
  },
  ambiguous: {
    http: 409,
    exit: 2,
    retryable: false,
    meaning: 'Several services that run have this name.',
    remedy: 'Use one of the names or ids in the message.',
  },
  tool_not_found: {
    http: 404,
    exit: 3,
    retryable: false,
    meaning: 'The service has no tool of this name.',
    remedy: 'List its tools with `rollcall tools NAME`.',
  },
  tool_changed: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning: 'The definition of the tool differs from the one that the caller was shown, so the tool was not called.',
    remedy: 'Read the definition again before the next call.',
  },
  session_ended: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning: "The caller's session at the server has ended, with its state. The call has not run.",
    remedy: 'Repeat what the session had set up, and then the call.',
  },
  task_lost: {
    http: 409,
    exit: 4,
    retryable: false,
    meaning:
      'The agent has forgotten the task, no instance that could have it is left, or the caller has no such task.',
    remedy: 'Find out what the task has already done, and then begin a new one.',
  },
  login_required: {
    http: 424,
    exit: 4,
    retryable: false,
    meaning: 'The server needs an account or a key that the caller has not connected, or that no longer works.',
    remedy: 'Open the link in the message, or run `rollcall login SERVICE`. Then repeat the call.',
  },
  agent_error: {
    http: 424,
    exit: 4,
    retryable: false,
    meaning: 'The server of a tool answered with an error instead of a result, or asked for more input.',
    remedy: 'Tell the team of the service.',
  },
} as const satisfies Record<string, ErrorSpec>

export interface ErrorSpec {
  readonly http: number
  readonly exit: number
  readonly retryable: boolean
  readonly meaning: string
  readonly remedy: string
}

export type ErrorCode = keyof typeof ERRORS

/**
 * Close codes of heartbeat sockets. After a `final` code the client must not reconnect; after any other it does.
 * Append only.
 */
export const CLOSE_CODES = {
  going_away: { code: 1001, final: false, meaning: 'The node is shutting down. Connect to another node.' },
  internal: { code: 1011, final: false, meaning: 'The node failed. Its log has the cause.' },
  malformed: { code: 4400, final: false, meaning: 'Too many malformed frames.' },
  signature_invalid: { code: 4401, final: false, meaning: 'Too many invalid signatures.' },
  entity_not_found: { code: 4404, final: false, meaning: 'No entity with this id is registered.' },
  removed: {
    code: 4403,
    final: true,
    meaning: 'The operator removed or banned the instance or its owner, for example when revoking its token.',
  },
  idle: { code: 4408, final: false, meaning: 'No frame was received within the idle timeout.' },
  superseded: { code: 4409, final: true, meaning: 'A newer session of the same entity took over.' },
  deregistered: { code: 4410, final: true, meaning: 'The entity was deregistered by its owner.' },
  revoked: { code: 4411, final: true, meaning: 'The secret of the service was replaced, or the service was removed.' },
  token_ended: { code: 4412, final: true, meaning: 'The token of the reader was revoked or has expired.' },
  frame_too_large: { code: 4413, final: false, meaning: 'A frame was larger than the limit.' },
  protocol_incompatible: { code: 4426, final: true, meaning: 'Client and node have no protocol version in common.' },
  rate_limited: { code: 4429, final: false, meaning: 'A limit was reached.' },
} as const satisfies Record<string, CloseSpec>

export interface CloseSpec {
  readonly code: number
  readonly final: boolean
  readonly meaning: string
}

export type CloseReason = keyof typeof CLOSE_CODES

/** Outcomes of a heartbeat. Each beat has exactly one (L9). Append only. */
export const BEAT_OUTCOMES = [
  'accepted',
  'duplicate',
  'stale',
  'skew',
  'signature_invalid',
  'malformed',
  'not_found',
  'deregistered',
  'rate_limited',
  'storage_error',
] as const
export type BeatOutcome = (typeof BEAT_OUTCOMES)[number]
