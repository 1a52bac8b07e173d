/** Reads how a service is checked. */
import type { Target } from '../target.ts'
import { type Address, addressIn, withScheme } from './addresses.ts'
import { type Members, ServiceError } from './members.ts'

interface Checked {
  /** Undefined: the check follows from the detection. */
  readonly check?: Target['check']
  /** The URL that an HTTP check requests. */
  readonly at?: Address | undefined
}

export const WORDS = ['auto', 'http', 'tcp', 'mcp', 'a2a']

/** @param isUnread nothing is detected, so by default only the port is checked. @throws ServiceError */
export const checkOf = (entry: Members, server: Address | undefined, isUnread: boolean): Checked => {
  const text = entry.text('check') ?? (isUnread ? 'tcp' : 'auto')
  const word = text.toLowerCase()
  if (word === 'none') return { check: word }
  // If a variable is not set, the service gets the check that it would have without this member.
  const fallback: Checked = server === undefined ? { check: 'none' } : {}
  if (word.startsWith('tcp://')) {
    const url = entry.expand(text)
    if (url === undefined) return fallback
    const { host, port } = URL.parse(url) ?? {}
    if (port) return { check: { kind: 'tcp', url: `tcp://${host}` } }
    throw new ServiceError('check', 'check is not of the form tcp://HOST:PORT')
  }
  const requesting = (at: Address | undefined): Checked =>
    at ? { check: { kind: 'http', url: at.whole }, at } : fallback
  if (/^https?:|^\$\{/.test(withScheme(word))) return requesting(addressIn(entry, 'check'))
  if (!text.startsWith('/') && !WORDS.includes(word))
    throw new ServiceError('check', `check is invalid; expected ${WORDS.join(', ')}, none, a path or a URL`)
  if (server === undefined || ['auto', 'mcp', 'a2a'].includes(word)) return fallback
  if (word === 'http') return requesting(server)
  const { origin, hostname, port, protocol } = new URL(server.whole)
  if (word === 'tcp')
    return { check: { kind: 'tcp', url: `tcp://${hostname}:${port || (protocol === 'https:' ? 443 : 80)}` } }
  const below = addressIn(entry, 'check', { text: origin + text })
  return requesting(below && { ...below, authorization: server.authorization })
}
