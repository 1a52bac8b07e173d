/**
 * Mesh in a child process, for tests that kill it. Reads its settings as JSON from the first argument, and prints
 * events as JSON lines. Publishes each line of standard input; `stop` ends it.
 */
import { createInterface } from 'node:readline'
import { createMesh } from '@rollcall/mesh-libp2p'
import { CERTIFICATE_BYTES } from '@rollcall/protocol'
import { silentLog, systemClock, systemRandom } from './support.ts'

const settings: { seed: number; listen: string[]; join: string[] } = JSON.parse(process.argv[2] ?? '')
const report = (event: string, value: unknown): void => {
  process.stdout.write(`${JSON.stringify({ event, value })}\n`)
}

const mesh = await createMesh({
  privateKeySeed: new Uint8Array(32).fill(settings.seed),
  listen: settings.listen,
  announce: [],
  join: settings.join,
  certificate: new Uint8Array(CERTIFICATE_BYTES),
  clock: systemClock,
  random: systemRandom,
  log: silentLog,
  metrics: { count: () => undefined, gauge: () => undefined, clear: () => undefined, observe: () => undefined },
})
await mesh.start({
  admits: async () => true,
  async onMessage(_topic, message) {
    report('message', new TextDecoder().decode(message))
    return 'accept'
  },
  onRequest: async (_protocol, body) => body,
  onPeerConnected: (peer) => report('connected', peer),
  onPeerDisconnected: (peer) => report('disconnected', peer),
})
report('listening', mesh.addresses())

const lines = createInterface({ input: process.stdin })
for await (const line of lines) {
  if (line === 'stop') break
  mesh.publish('rollcall/transitions/1', new TextEncoder().encode(line))
}
lines.close()
process.stdin.unref()
await mesh.stop()
report('stopped', performance.now())
