import { createServer } from 'node:net'

/** Returns the ports that are already in use. */
export async function busyPorts(ports: readonly number[]): Promise<number[]> {
  const busy = await Promise.all(ports.map(isBusy))
  return ports.filter((_, index) => busy[index])
}

const PORT_MAX = 65_535

const RELAY_OFFSET = 100

/** Returns the relay port of each node: 100 above its API, or 0 for any free one if that is taken. */
export async function relayPorts(nodes: readonly { http: number; mesh: number }[]): Promise<number[]> {
  const own = nodes.flatMap(({ http, mesh }) => [http, mesh])
  const wanted = nodes.map(({ http }) => http + RELAY_OFFSET)
  const busy = await busyPorts(wanted.filter((port) => port <= PORT_MAX))
  return wanted.map((port) => (port > PORT_MAX || own.includes(port) || busy.includes(port) ? 0 : port))
}

/** Returns options with which another cluster can run beside the one that uses these ports. */
export async function optionsBeside(first: {
  nodes: number
  httpPort: number
  meshPort: number
  dataDir: string
}): Promise<string> {
  const step = 10 * Math.ceil(first.nodes / 10)
  for (let number = 2; ; number++) {
    const [http, mesh] = [first.httpPort, first.meshPort].map((port) => port + (number - 1) * step) as [number, number]
    if (Math.max(http, mesh) + first.nodes > PORT_MAX) return '--http-port, --mesh-port and --data'
    const ports = Array.from({ length: first.nodes }, (_, index) => [http + index, mesh + index]).flat()
    if ((await busyPorts(ports)).length === 0)
      return `--http-port ${http} --mesh-port ${mesh} --data ${first.dataDir.replace(/\/$/, '')}-${number}`
  }
}

function isBusy(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', (error: NodeJS.ErrnoException) => {
      // Windows reserves ranges of ports, for Hyper-V among others.
      if (error.code === 'EADDRINUSE' || (error.code === 'EACCES' && process.platform === 'win32')) resolve(true)
      else reject(new Error(`cannot listen on port ${port}: ${error.message}`, { cause: error }))
    })
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(false)))
  })
}
