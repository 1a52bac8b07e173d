/**
 * Finds ports that stay free while their node is down. Linux uses ports from 32 768 on for outgoing connections, so a restarted
 * node could find such a port in use.
 *
 * A port is also free until its node listens. Its finder therefore holds the port `COUNT` above it until the process ends, and no
 * test of any process gets the same one.
 */
import { createServer, type Server } from 'node:net'

const FIRST = 12_000
const COUNT = 10_000

export const freePort = (): Promise<number> => freePortRange(1)

/** Returns the first of `count` consecutive free ports. */
export const freePortRange = async (count: number): Promise<number> => {
  for (;;) {
    const first = FIRST + Math.floor(Math.random() * (COUNT - count + 1))
    const claims = await Promise.all(Array.from({ length: count }, (_, index) => claim(first + index)))
    if (claims.every(Boolean)) return first
  }
}

const claim = async (port: number): Promise<boolean> => {
  if ((await listenAt(port + COUNT)) === undefined) return false
  const probe = await listenAt(port)
  return probe !== undefined && new Promise((resolve) => probe.close(() => resolve(true)))
}

const listenAt = (port: number): Promise<Server | undefined> =>
  new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy())
    server.once('error', () => resolve(undefined))
    server.listen(port, '127.0.0.1', () => resolve(server.unref()))
  })
