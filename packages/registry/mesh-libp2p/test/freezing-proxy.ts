import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'

/**
 * TCP proxy that can blackhole its current connections: no data passes, and neither side is notified. Later connections
 * work.
 */
export class FreezingProxy {
  readonly #server: Server
  #live: Socket[] = []
  readonly #all: Socket[] = []

  private constructor(targetPort: number) {
    this.#server = createServer({ allowHalfOpen: true }, (client) => {
      const target = connect({ port: targetPort, host: '127.0.0.1', allowHalfOpen: true })
      // `pipe` passes on the end of a connection, but not its reset.
      const reset = (): void => {
        if (this.#live.includes(client)) for (const socket of [client, target]) socket.destroy()
      }
      for (const socket of [client, target]) socket.on('error', reset)
      client.pipe(target)
      target.pipe(client)
      this.#live.push(client, target)
      this.#all.push(client, target)
    })
  }

  static async to(targetPort: number): Promise<FreezingProxy> {
    const proxy = new FreezingProxy(targetPort)
    proxy.#server.listen(0, '127.0.0.1')
    await once(proxy.#server, 'listening')
    return proxy
  }

  /** Number of connections accepted so far. */
  get accepted(): number {
    return this.#all.length / 2
  }

  /** Number of open sockets, two per connection. */
  get open(): number {
    return this.#all.filter((socket) => !socket.destroyed).length
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  freeze(): void {
    for (const socket of this.#live) {
      socket.unpipe()
      socket.pause()
    }
    this.#live = []
  }

  async close(): Promise<void> {
    for (const socket of this.#all) socket.destroy()
    this.#server.close()
    await once(this.#server, 'close')
  }
}
