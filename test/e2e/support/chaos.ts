/** Opens connections that send random fragments of HTTP and WebSocket and end at a random time, determined by a seed. */
import { connect, type Socket } from 'node:net'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { SeededRandom } from '@rollcall/testkit'
import { upgradeRequest } from './raw-bytes.ts'
import { within } from './wait.ts'

const METHODS = ['GET', 'POST', 'PUT', 'DELETE', 'HEAD', 'OPTIONS', 'CONNECT', 'PATCH', 'M-SEARCH', 'LINK']
const HEADERS = [
  'Host: localhost',
  'Host:',
  'Upgrade: h2c',
  'Upgrade: websocket',
  'Connection: Upgrade',
  'Connection: close',
  'Connection: keep-alive',
  'Sec-WebSocket-Version: 13',
  'Sec-WebSocket-Version: 8',
  'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==',
  'Sec-WebSocket-Key: x',
  'Sec-WebSocket-Extensions: permessage-deflate; server_max_window_bits=999',
  'Sec-WebSocket-Extensions: ;;;',
  'Sec-WebSocket-Protocol: a, a',
  'Sec-WebSocket-Protocol: ,',
  'Content-Length: 0',
  'Content-Length: 5',
  'Content-Length: 99999',
  'Transfer-Encoding: chunked',
  'Trailer: x',
  'Expect: 100-continue',
  'Expect: x',
  'Accept: text/html',
  'Content-Type: a/b; c',
  'Content-Type: ',
  'Last-Event-ID: 1.2',
  'Authorization: Bearer x',
  'X-Request-Id: é',
]
const BODIES = ['', '{}', 'hello', '5\r\nhello\r\n0\r\n\r\n', 'zz\r\n']
const OPCODES = [0, 1, 2, 3, 8, 9, 10]
const PIECES_MAX = 6
/** Number of event-loop iterations after which an open connection is destroyed. */
const ITERATIONS_MAX = 200

export interface Target {
  readonly port: number
  /** Paths of plain requests. */
  readonly paths: readonly string[]
  /** Paths of WebSocket endpoints. */
  readonly sockets: readonly string[]
  /** Payloads of frames, in addition to random bytes. */
  readonly payloads: readonly (string | Uint8Array)[]
}

/** Opens `count` connections one after the other. */
export const chaos = async (
  target: Target,
  options: { readonly seed: number; readonly count: number },
): Promise<void> => {
  const random = new SeededRandom(options.seed)
  for (let i = 0; i < options.count; i++) await within(10_000, 'the end of a connection', runConnection(target, random))
}

const runConnection = async (target: Target, random: SeededRandom): Promise<void> => {
  const socket = connect(target.port, '127.0.0.1')
  const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()))
  // The node may reset the connection at any time.
  socket.on('error', () => socket.destroy())
  socket.resume()
  for (let left = 1 + random.below(PIECES_MAX); left > 0 && socket.writable; left--) {
    const piece = pieceFor(target, random)
    socket.write(random.below(10) === 0 ? piece.subarray(0, random.below(piece.length)) : piece)
    for (let iterations = random.below(4); iterations > 0; iterations--) await nextIteration()
  }
  oneOf(random, ENDINGS)(socket)
  for (let iterations = 0; iterations < ITERATIONS_MAX && !socket.destroyed; iterations++) await nextIteration()
  socket.destroy()
  await closed
}

const ENDINGS: readonly ((socket: Socket) => unknown)[] = [
  (socket) => socket.end(),
  (socket) => socket.resetAndDestroy(),
  (socket) => socket.destroy(),
  () => undefined,
]

const pieceFor = (target: Target, random: SeededRandom): Buffer => {
  const kind = random.below(5)
  if (kind === 0) return Buffer.from(upgradeRequest(oneOf(random, target.sockets)))
  if (kind === 1) return frame(random, target.payloads)
  if (kind === 2) return Buffer.from(random.bytes(1 + random.below(80)))
  const headers = Array.from({ length: random.below(7) }, () => `${oneOf(random, HEADERS)}\r\n`).join('')
  const line = `${oneOf(random, METHODS)} ${oneOf(random, target.paths)} HTTP/1.${random.below(10) === 0 ? 0 : 1}`
  return Buffer.from(`${line}\r\n${headers}Host: localhost\r\n\r\n${oneOf(random, BODIES)}`)
}

/** A masked frame of at most 125 bytes (RFC 6455, 5.2), sometimes a fragment or with a reserved bit. */
const frame = (random: SeededRandom, payloads: Target['payloads']): Buffer => {
  const payload = Buffer.from(oneOf(random, [...payloads, random.bytes(random.below(60))])).subarray(0, 125)
  const flags = (random.below(10) === 0 ? 0 : 0x80) | (random.below(30) === 0 ? 0x40 : 0)
  return Buffer.concat([Buffer.from([flags | oneOf(random, OPCODES), 0x80 | payload.length, 0, 0, 0, 0]), payload])
}

const oneOf = <T>(random: SeededRandom, values: readonly T[]): T => {
  const value = values[random.below(values.length)]
  if (value === undefined) throw new Error('no values to choose from')
  return value
}
