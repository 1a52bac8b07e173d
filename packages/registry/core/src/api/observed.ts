/** Endpoints that several watchers observe, each with an entity of its own (H2). */
import { type EntityRecord, foldText, ID_LABEL, parseHttpUrl } from '@rollcall/protocol'

/** Returns the address of an entity in the form in which it compares. */
export const addressOf = ({ profile }: EntityRecord): string => {
  const text = profile.serviceEndpoint ?? profile.url
  const url = parseHttpUrl(text, { ofEntity: true })
  return url.ok ? url.value.href : text
}

/**
 * Returns a key that is equal for the entities of one instance: they have one service, and watchers observe them at one URL.
 * A URL on loopback also needs the same machine. Undefined for an entity that reports on itself, and for a server over stdio.
 */
export const instanceKeyOf = (record: EntityRecord | undefined): string | undefined => {
  if (record?.profile.observedBy === undefined || record.profile.transport === 'stdio') return undefined
  // A container that was first seen stopped has no address.
  const place = addressOf(record) || record.profile.labels?.[ID_LABEL]
  const { machine } = record.profile.watcherProof ?? {}
  return JSON.stringify([record.developerId, record.service?.id ?? foldText(record.name), place, machine])
}
