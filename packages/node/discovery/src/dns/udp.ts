import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv6 } from 'node:net'
import { TokenBuckets } from '@rollcall/utils'
import type { Listener, ListenerInit } from './listener.ts'
import { udpBytesMax } from './message.ts'

/** Complete responses per second and network, and as many truncated ones. Further queries are not answered. */
const RESPONSES_PER_SECOND = 200
/** Maximum bytes of responses that the system has not sent yet. */
const UNSENT_BYTES_MAX = 1024 * 1024

/** Answers queries over UDP. Rejects if the address is unavailable. */
export const listenUdp = async ({ host, port, respond, clock, log, metrics }: ListenerInit): Promise<Listener> => {
  const drop = (reason: string): void => metrics.count('dropped_total', { queue: 'dns', reason })
  const limit = (): TokenBuckets => new TokenBuckets(clock, RESPONSES_PER_SECOND, () => drop('table_full'), 1_000)
  const [complete, truncated] = [limit(), limit()]
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
  socket.on('message', (packet, from) => {
    // Nobody listens on port 0, but forged packets can come from it.
    if (from.port === 0) return
    if (socket.getSendQueueSize() > UNSENT_BYTES_MAX) return drop('full')
    const network = networkOf(from.address)
    const isLimited = complete.take(network) > 0
    if (isLimited) drop('rate_limited')
    if (isLimited && truncated.take(network) > 0) return
    // A truncated response asks the client to use TCP. It is not larger than the query, so it amplifies no attack.
    const response = respond(packet, from.address, isLimited ? () => 0 : udpBytesMax)
    if (response !== undefined) socket.send(response, from.port, from.address)
  })
  socket.on('error', (error) => log.debug('DNS response not sent', { error }))
  socket.bind({ address: host, port })
  await once(socket, 'listening')
  return {
    host,
    port: socket.address().port,
    stop: async () => {
      const closed = once(socket, 'close')
      socket.close()
      await closed
    },
  }
}

/**
 * Returns the network of an address: the first 24 bits for IPv4, 48 for IPv6. Attackers forge addresses, so a limit per
 * address would protect no one.
 */
export const networkOf = (address: string): string =>
  address
    .replace(/^::ffff:(?=\d+\.)/, '')
    .split(/[.:]/, 3)
    .join('.')
