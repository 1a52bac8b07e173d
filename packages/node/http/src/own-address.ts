/** The addresses at which a node listens, and its public URL. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { hostname } from 'node:os'
import { formatHostPort, type HostPort, isUnspecified, parseHostPort } from '@rollcall/protocol'

export interface ReservedPort {
  readonly at: HostPort
  /** Call it just before listening, and if the start fails. */
  readonly release: () => void
}

/**
 * Replaces port 0 with a free port. Other nodes and clients learn the URL before the API listens, so the port must be
 * known first. It is held meanwhile, because the system could give it to another listener, such as this node's mesh.
 */
export const reservePort = async (at: HostPort): Promise<ReservedPort> => {
  if (at.port !== 0) return { at, release: () => undefined }
  const server = createServer((socket) => socket.destroy()).unref()
  await once(server.listen({ host: at.host, port: 0 }), 'listening')
  return { at: { host: at.host, port: (server.address() as AddressInfo).port }, release: () => void server.close() }
}

/** Returns `http.public_url` without trailing slashes. If it is empty, returns the URL of the listen address. */
export const publicUrl = (configured: string, at: HostPort, scheme: 'http' | 'https' = 'http'): string => {
  if (configured !== '') return configured.replace(/\/+$/, '')
  return `${scheme}://${formatHostPort({ ...at, host: isUnspecified(at.host) ? hostname() : at.host })}`
}

/** Its message names the setting and tells the operator what to do. */
export class ListenError extends Error {}

/**
 * Calls `listen` with the address in a setting that `loadConfig` has validated.
 * @throws ListenError if the system refuses the address.
 */
export const listenAt = async <T>(key: string, address: string, listen: (at: HostPort) => Promise<T>): Promise<T> => {
  const at = parseHostPort(address)
  if (!at.ok) throw new Error(at.message)
  try {
    return await listen(at.value)
  } catch (error) {
    const isOfAddress =
      error instanceof Error && 'syscall' in error && /^(?:listen|bind|getaddrinfo)$/.test(String(error.syscall))
    throw isOfAddress ? listenError(`${key} ${address}`, error) : error
  }
}

export const listenError = (setting: string, cause: unknown): ListenError => {
  const text = cause instanceof Error ? cause.message : String(cause)
  // libp2p reports several lines, with the reason after the first "Error:".
  const reason = /^.*\bError: (.+)$/m.exec(text)?.[1] ?? text.split('\n')[0]
  const message = text.includes('EADDRINUSE')
    ? `${setting} is already in use. Stop the other program or choose another address.`
    : `cannot listen on ${setting}: ${reason}`
  return new ListenError(message, { cause })
}
