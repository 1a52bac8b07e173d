/** Keeps connections for reuse, but not for ever. Under steady traffic, a name would otherwise never be looked up again. */
import type { Agent } from 'node:http'
import type { Duplex } from 'node:stream'

const CONNECTION_AGE_MS = 10_000

/** Makes the agent close each connection after the first request that ends at this age. */
export const aging = <T extends Agent>(agent: T): T => {
  const firstUse = new WeakMap<Duplex, number>()
  const keep = agent.keepSocketAlive.bind(agent)
  agent.keepSocketAlive = (socket) =>
    performance.now() - firstUse.getOrInsert(socket, performance.now()) < CONNECTION_AGE_MS && keep(socket)
  return agent
}
