/** Parses text settings into one spelling, and describes their expected format. */
import {
  formatHostPort,
  isUnspecified,
  parseDeveloperId,
  parseHostPort,
  parseHttpUrl,
  parseIp,
  parseNodeId,
  type Result,
  withoutCredentials,
} from '@rollcall/protocol'
import { parseMultiaddr } from './multiaddr.ts'
import type { Format, Reading } from './setting.ts'

const readingOf = (result: Result<string>): Reading<string> =>
  result.ok ? { value: result.value } : { cause: result.message }

const valid = (value: string | undefined): Reading<string> => (value === undefined ? { cause: '' } : { value })

const optional =
  (read: Format['read']): Format['read'] =>
  (text) =>
    text === '' ? { value: '' } : read(text)

const readListen = (written: string): Reading<string> => {
  const text = written.replace(/^(?:http|tcp):\/\//i, '').replace(/\/$/, '')
  const [, port] = /^:?(\d{1,5})$/.exec(text) ?? []
  if (port !== undefined)
    return { cause: `write 127.0.0.1:${port} for this machine only, or 0.0.0.0:${port} for all interfaces` }
  // The system resolves short forms of IPv4, such as 0 and 127.1.
  const whole = text.replace(/^[\d.]+(?=:\d+$)/, (host) =>
    URL.canParse(`http://${host}`) ? new URL(`http://${host}`).hostname : host,
  )
  const at = parseHostPort(whole)
  return at.ok ? { value: formatHostPort(at.value) } : { cause: at.message }
}

/** Returns the URL without a slash at its end. Only a port or a local host tells the scheme of a text without one. */
const readUrl = (text: string): Reading<string> => {
  const isBare = !text.includes('://')
  const [, host = '', port] = /^(.*?)(?::(\d+))?(?:\/|$)/.exec(withoutCredentials(text)) ?? []
  const defaultScheme = port === '443' || port === '8443' ? 'https' : 'http'
  const url = parseHttpUrl(text, { defaultScheme })
  if (!url.ok) return { cause: url.message }
  if (isBare && port === undefined && !/^(?:localhost|127\.[\d.]+|\[::1\])$/i.test(host))
    return { cause: 'the scheme is unknown: write http:// or https:// first' }
  const { origin, path, query, fragment } = url.value
  if (query + fragment !== '') return { cause: 'the URL has a part after ? or #' }
  const value = origin + path.replace(/\/+$/, '')
  return isBare ? { value, warning: `has no scheme; using ${value}` } : { value }
}

const readOrigin = (text: string): Reading<string> => {
  if (text === '*') return { value: text }
  const reading = readUrl(text)
  if (!('value' in reading)) return reading
  return new URL(reading.value).pathname === '/' ? reading : { cause: 'an origin has no path; remove it' }
}

const readNetwork = (text: string): Reading<string> => {
  const [, host = '', written] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(text) ?? []
  const address = parseIp(host)?.address
  if (address === undefined) return { cause: '' }
  const bitsMax = address.includes(':') ? 128 : 32
  const bits = Number(written ?? bitsMax)
  if (bits > bitsMax) return { cause: `the address has only ${bitsMax} bits` }
  const value = `${address}/${bits}`
  // No private network is wider than 10.0.0.0/8 or fc00::/7.
  const isWide = bits < (bitsMax === 32 ? 8 : 7)
  return isWide ? { value, warning: `has ${value}, which matches public addresses too` } : { value }
}

const readHost = (text: string): Reading<string> =>
  valid(/^([a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?)[./]?$/.exec(text.toLowerCase())?.[1])

const readMachine = (text: string): Reading<string> => {
  const at = parseHostPort(text, { defaultPort: 0 })
  if (text.includes('/')) return { cause: 'leave out the scheme and the path' }
  if (!at.ok) return { cause: at.message }
  if (at.value.port !== 0) return { cause: 'leave out the port; http.listen and mesh.listen have those' }
  return isUnspecified(at.value.host) ? { cause: 'nobody can connect to it' } : { value: at.value.host }
}

export const FORMATS = {
  name_host: {
    words: 'a host name: 1 to 253 of a-z, 0-9, hyphens and dots',
    read: readHost,
  },
  optional_name_host: { words: 'empty or a host name such as agents.example.org', read: optional(readHost) },
  optional_host: { words: 'empty, a host name or an IP address', read: optional(readMachine) },
  host_port: { words: 'HOST:PORT with a port from 0 to 65535', read: readListen },
  optional_host_port: { words: 'empty or HOST:PORT with a port from 0 to 65535', read: optional(readListen) },
  multiaddr: {
    words: 'HOST:PORT or a WebSocket multiaddr such as /dns4/node-b/tcp/9001/ws',
    read: (text) => readingOf(parseMultiaddr(text)),
  },
  optional_url: { words: 'empty or an http:// or https:// URL without a query', read: optional(readUrl) },
  base_url: { words: 'an http:// or https:// URL without a query', read: readUrl },
  developer_id: { words: 'a developer id (zns:dev:…)', read: (text) => valid(parseDeveloperId(text.toLowerCase())) },
  peer_id: { words: 'a node id (12D3KooW…)', read: (text) => valid(parseNodeId(text)) },
  network: { words: 'an IP address or a network such as 10.0.0.0/8', read: readNetwork },
  origin: { words: '* or an origin such as https://example.org', read: readOrigin },
} as const satisfies Record<string, Format>
