/** Reads a server that wants to know who asks. Nobody's missing or expired login may make it count as down. */
import type { ServerLogins } from '@rollcall/serving'
import { WatcherAccess } from '@rollcall/serving'
import { withoutSecrets } from '@rollcall/upstream'
import { ANSWERS } from '../probes/requests.ts'
import { type Detection, isAlive, type Probe } from '../probes/types.ts'
import { withToolsOfOthers } from './other-readers.ts'

const WAITS: Detection = { ...ANSWERS, outcome: 'needs_login', kind: 'mcp', transport: 'stdio' }

export const readWithLogin = async (probe: Probe, logins: ServerLogins, signal: AbortSignal): Promise<Detection> => {
  const { kind, target } = logins
  const credential = kind && logins.reader()
  const isLocal = kind !== undefined && target.command !== undefined
  // Many local servers exit without their key.
  if (isLocal && credential === undefined) return WAITS
  const access = new WatcherAccess(logins, credential)
  const found = withoutSecrets(await probe.read(signal, access), access.secrets)
  if (kind === undefined || signal.aborted) return found
  // The document of an API is often a file, or open to all, so reading it does not show that a key works.
  const hasAccepted = found.outcome === 'answers' && target.openapi === undefined
  if (credential !== undefined && (hasAccepted || (access.wasRefused && found.outcome !== 'answers')))
    logins.setRefused(credential, found.outcome !== 'answers')
  if (found.outcome === 'answers' && credential !== undefined) return withToolsOfOthers(found, probe, logins, signal)
  if (found.outcome === 'needs_login') return { ...found, cause: ANSWERS.cause }
  if (!isLocal || credential === undefined || isAlive(found) || found.cause.includes('cannot be started')) return found
  // Nothing tells a server that is broken from one that exits because this key has expired, and the keys of others may work.
  logins.setRefused(credential, true)
  return { ...WAITS, problem: `with the key of a member of its team, ${found.cause}` }
}
