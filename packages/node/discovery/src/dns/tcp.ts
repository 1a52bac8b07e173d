import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { LruMap } from '@rollcall/utils'
import type { Listener, ListenerInit } from './listener.ts'
import { QUERY_BYTES_MAX } from './message.ts'

/** Each message follows its length in two bytes. */
const LENGTH_BYTES = 2
const RESPONSE_BYTES_MAX = 65_535
const CONNECTIONS_MAX = 256
/** Time limit for the next complete query and for reading its response. */
const IDLE_MS = 10_000

/** Answers queries over TCP. Rejects if the address is unavailable. */
export const listenTcp = async ({ host, port, respond, clock, log, metrics }: ListenerInit): Promise<Listener> => {
  // Closes the connection that has been idle longest, so that idle ones cannot keep others out (RFC 7766, 6.2.3).
  const connections = new LruMap<Socket, Socket>(CONNECTIONS_MAX, {
    onEvicted: (socket) => {
      metrics.count('dropped_total', { queue: 'dns', reason: 'connections' })
      socket.destroy()
    },
  })

  const serve = async (socket: Socket): Promise<void> => {
    const close = (): unknown => socket.destroy()
    let cancel = clock.schedule(IDLE_MS, close)
    socket.once('close', () => {
      cancel()
      connections.delete(socket)
    })
    connections.set(socket, socket)
    for await (const query of queriesIn(socket)) {
      if (socket.destroyed) return
      cancel()
      cancel = clock.schedule(IDLE_MS, close)
      connections.get(socket)
      const response = respond(query, socket.remoteAddress ?? '', () => RESPONSE_BYTES_MAX)
      if (response === undefined) return
      const length = Buffer.alloc(LENGTH_BYTES)
      length.writeUInt16BE(response.length)
      if (!socket.write(Buffer.concat([length, response]))) await once(socket, 'drain')
      // A client can send thousands of queries at once. Others must not wait for all of them.
      await nextIteration()
    }
  }

  const report = (error: unknown): void => log.debug('DNS connection failed', { error })
  const server = createServer((socket) => {
    socket.on('error', report)
    serve(socket).catch(report)
  })
  // For example, the process has too many open files to accept a connection.
  server.on('error', report)
  server.listen({ host, port })
  await once(server, 'listening')
  const { address, port: boundPort } = server.address() as AddressInfo
  return {
    host: address,
    port: boundPort,
    stop: async () => {
      const closed = once(server, 'close')
      server.close()
      for (const socket of connections.values()) socket.destroy()
      await closed
    },
  }
}

/** Yields the messages of a stream. Ends at the first one that is too long for a query. */
export async function* queriesIn(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest: Buffer = Buffer.alloc(0)
  for await (const chunk of chunks) {
    rest = Buffer.concat([rest, chunk])
    while (rest.length >= LENGTH_BYTES) {
      const end = LENGTH_BYTES + rest.readUInt16BE(0)
      if (end > LENGTH_BYTES + QUERY_BYTES_MAX) return
      if (rest.length < end) break
      yield rest.subarray(LENGTH_BYTES, end)
      rest = rest.subarray(end)
    }
  }
}
