/** Determines the public URL of this node. */
import { createServer } from 'node:net'
import { hostname } from 'node:os'
import { formatHostPort, type HostPort, isUnspecified } from '@rollcall/protocol'

/**
 * Replaces port 0 with a free port. Other nodes and clients learn the URL before the API listens, so the port must be
 * known first. If another program takes it in between, the start fails with an error.
 */
export const withPort = (at: HostPort): Promise<HostPort> => {
  if (at.port !== 0) return Promise.resolve(at)
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', reject)
    server.listen({ host: at.host, port: 0 }, () => {
      const address = server.address()
      const port = typeof address === 'object' && address !== null ? address.port : 0
      server.close(() => resolve({ host: at.host, port }))
    })
  })
}

/** Returns `http.public_url` without trailing slashes. If it is empty, returns the URL of the listen address. */
export const publicUrl = (configured: string, at: HostPort, scheme: 'http' | 'https' = 'http'): string => {
  if (configured !== '') return configured.replace(/\/+$/, '')
  return `${scheme}://${formatHostPort({ ...at, host: isUnspecified(at.host) ? hostname() : at.host })}`
}
