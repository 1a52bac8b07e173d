/** Replaces TCP in this process. Servers and clients run unchanged, and no connection leaves the process. */
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import { Duplex } from 'node:stream'

const ADDRESS = '127.0.0.1'
/** By port. */
const servers = new Map()
const ports = new WeakMap()
/** As on Linux, and so above the ports that `freePort` hands out. */
let lastPort = 32_768

const errorOf = (code, message) => Object.assign(new Error(message), { code })

class MemorySocket extends Duplex {
  remoteAddress = ADDRESS
  localAddress = ADDRESS
  connecting = false
  peer

  _read() {}

  _write(chunk, _, done) {
    if (this.connecting) return void this.once('connect', () => this._write(chunk, _, done))
    if (this.peer.destroyed) return void setImmediate(done, errorOf('ECONNRESET', 'write ECONNRESET'))
    // The writer may use its buffer again.
    this.#deliver(Buffer.from(chunk))
    done()
  }

  _final(done) {
    this.#deliver(null)
    done()
  }

  _destroy(error, done) {
    this.#deliver(null)
    done(error)
  }

  #deliver(chunk) {
    setImmediate(() => this.peer?.push(chunk))
  }

  destroySoon() {
    this.end(() => this.destroy())
  }

  resetAndDestroy() {
    return this.destroy()
  }
}

for (const name of ['setNoDelay', 'setKeepAlive', 'setTimeout', 'ref', 'unref'])
  MemorySocket.prototype[name] = function () {
    return this
  }

const portIn = (target) => Number(typeof target === 'object' ? target.port : target)

const connect = (target, ...rest) => {
  const port = portIn(target)
  const socket = new MemorySocket({ allowHalfOpen: false })
  socket.connecting = true
  if (typeof rest.at(-1) === 'function') socket.once('connect', rest.at(-1))
  setImmediate(() => {
    const server = servers.get(port)
    if (socket.destroyed) return
    if (server === undefined) return socket.destroy(errorOf('ECONNREFUSED', `connect ECONNREFUSED ${ADDRESS}:${port}`))
    socket.peer = Object.assign(new MemorySocket({ allowHalfOpen: server.allowHalfOpen }), { peer: socket, server })
    socket.connecting = false
    server.emit('connection', socket.peer)
    socket.emit('connect')
  })
  return socket
}

Object.assign(net, { connect, createConnection: connect })
Object.assign(net.Server.prototype, {
  listen(target, ...rest) {
    const port = portIn(target) || ++lastPort
    if (servers.has(port)) {
      process.nextTick(() => this.emit('error', errorOf('EADDRINUSE', `listen EADDRINUSE ${ADDRESS}:${port}`)))
      return this
    }
    servers.set(port, this)
    ports.set(this, port)
    if (typeof rest.at(-1) === 'function') this.once('listening', rest.at(-1))
    process.nextTick(() => this.emit('listening'))
    return this
  },
  address() {
    return { address: ADDRESS, family: 'IPv4', port: ports.get(this) }
  },
  close(done) {
    if (servers.get(ports.get(this)) === this) servers.delete(ports.get(this))
    if (done) this.once('close', done)
    process.nextTick(() => this.emit('close'))
    return this
  },
})
net.Socket.prototype.connect = () => {
  throw new Error('a test in memory has tried to open a real connection')
}
syncBuiltinESMExports()
