interface PendingConnection {
  readonly host: string
  readonly close: () => void
}

/**
 * Inbound connections without a verified certificate. If there are too many, the oldest one from the host with the most
 * is closed. A stranger that keeps opening connections therefore displaces only its own.
 *
 * Rejected alternative: rejecting new connections, as libp2p does. An attacker that fills all slots first would lock
 * out members.
 */
export class PendingConnections {
  readonly #max: number
  /** Connections by remote address, oldest first. */
  readonly #pending = new Map<string, PendingConnection>()
  readonly #countByHost = new Map<string, number>()

  constructor(max: number) {
    this.#max = max
  }

  get size(): number {
    return this.#pending.size
  }

  /** Adds a connection. Its `close` must lead to a call of `done`. */
  add(address: string, connection: PendingConnection): void {
    this.#pending.set(address, connection)
    this.#countByHost.set(connection.host, (this.#countByHost.get(connection.host) ?? 0) + 1)
    if (this.#pending.size > this.#max) this.#evict()
  }

  /** Removes a connection that is authenticated or closed. */
  done(address: string): void {
    const connection = this.#pending.get(address)
    if (connection === undefined) return
    this.#pending.delete(address)
    const left = (this.#countByHost.get(connection.host) ?? 1) - 1
    if (left > 0) this.#countByHost.set(connection.host, left)
    else this.#countByHost.delete(connection.host)
  }

  #evict(): void {
    const most = Math.max(...this.#countByHost.values())
    for (const [address, { host, close }] of this.#pending) {
      if (this.#countByHost.get(host) !== most) continue
      this.done(address)
      close()
      return
    }
  }
}
