import { base16, declaredProtocols, type EntityRecord, serverJsonIn, sha256, utf8 } from '@rollcall/protocol'
import { addressOf } from './observed.ts'
import type { ServerIdentity } from './tools.ts'

/** Enough that nobody can find a URL with the hash of another one. */
const OBSERVED_DIGITS = 16

/** Names of servers derive from this text, so it must stay as it is. */
const observedTextOf = (record: EntityRecord): string | undefined =>
  record.profile.observedBy &&
  JSON.stringify([record.developerId, record.service?.id ?? record.name, addressOf(record)])

/** Returns undefined for an entity that is no MCP server. */
export const serverIdentityOf = (record: EntityRecord, fqan: string | undefined): ServerIdentity | undefined => {
  const { id, name, developerId, profile } = record
  if (!declaredProtocols(profile).includes('mcp')) return undefined
  const [json, key] = [serverJsonIn(profile), observedTextOf(record)]
  return {
    id,
    name,
    version: profile.version ?? '0.0.0',
    fqan,
    developerId,
    observed: key && base16(sha256(utf8(key))).slice(0, OBSERVED_DIGITS),
    declared: json?.ok ? { name: json.value.name, version: json.value.version } : undefined,
  }
}
