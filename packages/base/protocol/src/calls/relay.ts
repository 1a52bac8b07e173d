/** Relayed addresses, and who may call them (R1, R2). */
import { textsIn } from '../encoding/canonical-json.ts'
import { fail } from '../errors/result.ts'
import type { FieldType } from '../fields/field-types.ts'
import { type EntityId, type NodeId, parseDeveloperId } from '../signing/ids.ts'
import { DOMAINS, signedBytes } from '../signing/signed-bytes.ts'

/** Where callers reach the relay of a node. */
export interface RelayAddress {
  /** An origin. */
  readonly url: string
  /** Domain below which each agent has a host name; empty if agents have paths instead. */
  readonly domain: string
}

/** Returns the URL, without a final slash, that stands for the exposed port of an entity or for a service. */
export const relayRootOf = ({ url, domain }: RelayAddress, id: EntityId): string =>
  domain === '' ? `${url}/${id}` : url.replace(/\/\/(?:\[.*\]|[^:]*)/, `//${id.slice(-32)}.${domain}`)

interface Exposable {
  readonly id: EntityId
  readonly profile: { readonly url: string; readonly relayAllow?: readonly string[] }
}

const HOST_FORM = /^https?:\/\/([0-9a-f]{32})\.[^/]+(\/.*)$/
const PATH_FORM = /^https?:\/\/[^/]+\/([^/]+)(\/.*)$/
/** Clients resolve `..`, also with `\` or a tab in it. The relayed address would then lead their token to another agent. */
const LEAVES_ROOT = /^[^?#]*(?:[\\\s]|\/(?:\.|%2e){2}(?:$|[/?#]))/i

/**
 * Returns the path of the endpoint on the exposed port; undefined if the entity is not exposed. An update to an ordinary
 * URL thus ends the exposure, also from a client that knows no relay.
 */
export const exposedPathOf = ({ id, profile }: Exposable): string | undefined => {
  if (profile.relayAllow === undefined) return undefined
  const byHost = HOST_FORM.exec(profile.url)
  const byPath = PATH_FORM.exec(profile.url)
  const path = byHost?.[1] === id.slice(-32) ? byHost[2] : byPath?.[1] === id ? byPath[2] : undefined
  return path === undefined || LEAVES_ROOT.test(path) ? undefined : path
}

const ALLOWED_MAX = 64
const EXPECTED = `a list of 1 to ${ALLOWED_MAX} of: anyone, callers, or the developer id of a team`

const isAllowance = (entry: unknown): boolean =>
  entry === 'anyone' || entry === 'callers' || (typeof entry === 'string' && parseDeveloperId(entry) !== undefined)

export const allowList: FieldType<readonly string[]> = {
  form: 'plain',
  schema: { type: 'array', items: { type: 'string' }, minItems: 1, maxItems: ALLOWED_MAX },
  problem: (value, field) =>
    Array.isArray(value) ? undefined : fail('validation_failed', `${field} is not ${EXPECTED}`, { field }),
  // Release 0.1 accepted any list. An unknown entry matches no caller, so it cannot widen access.
  warning: (value, field) => {
    if (!Array.isArray(value)) return undefined
    if (value.length === 0 || !value.every(isAllowance))
      return `${field} is not ${EXPECTED}; other entries allow nobody`
    return value.length > ALLOWED_MAX ? `${field} is not ${EXPECTED}; the value is kept anyway` : undefined
  },
  read: textsIn,
}

export interface CallerRights {
  readonly hasCallScope: boolean
  readonly teams: readonly string[]
}

export const mayCall = (allow: readonly string[], { hasCallScope, teams }: CallerRights): boolean =>
  allow.includes('anyone') || (hasCallScope && allow.some((entry) => entry === 'callers' || teams.includes(entry)))

/** Returns what an entity signs to open a tunnel (R3). */
export const tunnelProofBytes = (id: EntityId, node: NodeId, nonce: string): Uint8Array =>
  signedBytes(DOMAINS.tunnel, id, node, nonce)
