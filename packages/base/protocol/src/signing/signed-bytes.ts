import { utf8 } from '../text/text.ts'

/** Purposes of signatures. Append only. The number at the end is the version of the layout. */
export const DOMAINS = {
  register: 'rollcall/register/1',
  update: 'rollcall/update/1',
  deregister: 'rollcall/deregister/1',
  register_developer: 'rollcall/register-developer/1',
  update_developer: 'rollcall/update-developer/1',
  deregister_developer: 'rollcall/deregister-developer/1',
  claim_handle: 'rollcall/claim-handle/1',
  release_handle: 'rollcall/release-handle/1',
  bind_name: 'rollcall/bind-name/1',
  release_name: 'rollcall/release-name/1',
  beat: 'rollcall/beat/1',
  transitions: 'rollcall/transitions/1',
  status: 'rollcall/status/1',
  certificate: 'rollcall/certificate/1',
  decision: 'rollcall/decision/1',
  audit_head: 'rollcall/audit-head/1',
  create_service: 'rollcall/create-service/1',
  update_service: 'rollcall/update-service/1',
  remove_service: 'rollcall/remove-service/1',
  instance: 'rollcall/instance/1',
  key_proof: 'rollcall/key-proof/1',
  caller: 'rollcall/caller/1',
  tunnel: 'rollcall/tunnel/1',
  watcher: 'rollcall/watcher/1',
  operator: 'rollcall/operator/1',
  team_key: 'rollcall/team-key/1',
  instances_key: 'rollcall/instances-key/1',
  rule: 'rollcall/rule/1',
  handover: 'rollcall/handover/1',
  child: 'rollcall/child/1',
  task_ends: 'rollcall/task-ends/1',
} as const
export type Domain = (typeof DOMAINS)[keyof typeof DOMAINS]

/** Such a text is copied without an array of its own. Each heartbeat has six. */
const SHORT_ASCII = /^[ -~]{0,64}$/

/**
 * Returns the bytes to sign (G2): the domain, then each part, each preceded by its length as a big-endian u32. The
 * lengths make the layout injective. The domain prevents the reuse of a signature for another purpose.
 */
export const signedBytes = (domain: Domain, ...parts: readonly (string | Uint8Array)[]): Uint8Array => {
  const chunks = [domain, ...parts].map((part) =>
    typeof part === 'string' && !SHORT_ASCII.test(part) ? utf8(part) : part,
  )
  const out = new Uint8Array(chunks.reduce((sum, chunk) => sum + 4 + chunk.length, 0))
  let at = 0
  for (const chunk of chunks) {
    for (let byte = 0; byte < 4; byte++) out[at + byte] = chunk.length >>> (24 - 8 * byte)
    if (typeof chunk !== 'string') out.set(chunk, at + 4)
    else for (let i = 0; i < chunk.length; i++) out[at + 4 + i] = chunk.charCodeAt(i)
    at += 4 + chunk.length
  }
  return out
}
