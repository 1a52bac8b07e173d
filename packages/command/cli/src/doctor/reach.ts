/** Checks name resolution, the TCP port and the TLS certificate. */
import { lookup } from 'node:dns/promises'
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls, type PeerCertificate } from 'node:tls'
import { EXIT } from '@rollcall/terminal'
import { type Finding, failed, notApplicable, passed } from './checks.ts'

const TIMEOUT_MS = 5_000

export interface Endpoint {
  readonly host: string
  readonly port: number
  readonly secure: boolean
}

export const endpointOf = (registry: string): Endpoint => {
  const { hostname, port, protocol } = new URL(registry)
  const secure = protocol === 'https:'
  return { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? (secure ? 443 : 80) : Number(port), secure }
}

export const checkName = async ({ host }: Endpoint): Promise<Finding> => {
  if (isIP(host) !== 0) return notApplicable(`${host} is an IP address`)
  try {
    const addresses = await lookup(host, { all: true })
    return passed(`${host} resolves to ${addresses.map(({ address }) => address).join(', ')}`)
  } catch (error) {
    const code = codeOf(error)
    const remedy =
      code === 'EAI_AGAIN'
        ? 'No name server answered: check the network and DNS settings of this machine.'
        : 'Check the spelling of --registry and the DNS settings of this machine. In containers, use the service name.'
    return failed(`cannot resolve ${host} (${code})`, remedy, EXIT.unreachable)
  }
}

const TCP_REMEDIES: Readonly<Record<string, string>> = {
  ECONNREFUSED:
    'No process listens there: start the node or correct the port. In a container, http.listen must be 0.0.0.0.',
  ETIMEDOUT: 'No response: check the address, firewalls and security groups.',
  EHOSTUNREACH: 'No route to the host: check its address and your network.',
  ENETUNREACH: 'No route to the network: check the address and your network.',
  ECONNRESET: 'The connection was reset: check proxies and firewalls in between.',
}

export const checkPort = async ({ host, port }: Endpoint): Promise<Finding> => {
  const socket = connect({ host, port })
  const problem = await opened(socket, 'connect')
  socket.destroy()
  if (problem === undefined) return passed(`${host} port ${port} accepts connections`)
  const code = codeOf(problem)
  const remedy = TCP_REMEDIES[code] ?? 'Check the address and port, and that a node listens there.'
  return failed(`cannot connect to ${host} port ${port} (${code})`, remedy, EXIT.unreachable)
}

const TLS_REMEDIES: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'Renew the certificate of the reverse proxy.',
  CERT_NOT_YET_VALID: 'Check the clock of this machine and the start date of the certificate.',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'Trust it with NODE_EXTRA_CA_CERTS=FILE, or use a certificate from a public CA.',
  SELF_SIGNED_CERT_IN_CHAIN: 'Trust its CA with NODE_EXTRA_CA_CERTS=FILE.',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    'Configure the proxy to send intermediate certificates, or trust the CA with NODE_EXTRA_CA_CERTS=FILE.',
  ERR_TLS_CERT_ALTNAME_INVALID: 'Use a host name that the certificate covers, or issue a certificate for this name.',
  ERR_SSL_WRONG_VERSION_NUMBER: 'The port does not support TLS: use http:// or the port of the reverse proxy.',
  EPROTO: 'The port does not support TLS: use http:// or the port of the reverse proxy.',
  ERR_SSL_PACKET_LENGTH_TOO_LONG: 'The port does not support TLS: use http:// or the port of the reverse proxy.',
}

export const checkCertificate = async ({ host, port, secure }: Endpoint): Promise<Finding> => {
  if (!secure) return notApplicable('the URL is http://, TLS is not used')
  const socket = connectTls({ host, port, ...(isIP(host) === 0 ? { servername: host } : {}) })
  const problem = await opened(socket, 'secureConnect')
  const protocol = socket.getProtocol()
  const certificate: Partial<PeerCertificate> = socket.getPeerCertificate()
  socket.destroy()
  if (problem === undefined)
    return passed(`${protocol ?? 'TLS'}, certificate valid until ${certificate.valid_to ?? '?'}`)
  const code = codeOf(problem)
  const remedy = TLS_REMEDIES[code] ?? 'Check the certificate and TLS settings of the reverse proxy.'
  return failed(
    `TLS handshake with ${host} port ${port} failed: ${problem.message} (${code})`,
    remedy,
    EXIT.unreachable,
  )
}

/** Resolves with undefined once the socket is open, or with the error. */
const opened = (socket: Socket, event: 'connect' | 'secureConnect'): Promise<Error | undefined> =>
  new Promise((resolve) => {
    socket.setTimeout(TIMEOUT_MS, () => {
      const message = `no response within ${TIMEOUT_MS / 1000} s`
      resolve(Object.assign(new Error(message), { code: 'ETIMEDOUT' }))
    })
    socket.once(event, () => resolve(undefined))
    socket.on('error', resolve)
  })

const codeOf = (error: unknown): string => {
  // For a name with several addresses, Node reports one error per address.
  const first = error instanceof AggregateError ? error.errors[0] : error
  return first instanceof Error && 'code' in first && typeof first.code === 'string' ? first.code : String(first)
}
