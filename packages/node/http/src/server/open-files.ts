/** Turns connections away before they take the files that the store and the other nodes need. */
import type { Server, Socket } from 'node:net'

/** Enough for the store, the mesh, DNS over TCP and the metrics. */
const SPARE_MAX = 2_048

/** Node.js has no other way to read the limit. Windows has none, and elsewhere it can be "unlimited". */
const readFileLimit = (): number => {
  // Otherwise, the report asks DNS about each socket.
  Object.assign(process.report, { excludeNetwork: true })
  const { userLimits } = process.report.getReport() as { userLimits?: { open_files?: { soft: number | string } } }
  return Number(userLimits?.open_files?.soft) || Number.POSITIVE_INFINITY
}

/** The limit is that of the process, so all its servers share one count. */
const connections: { open: number; max?: number } = { open: 0 }

export const spareFiles = (server: Server): void => {
  if (connections.max === undefined) {
    const limit = readFileLimit()
    connections.max = limit - Math.min(Math.ceil(limit / 2), SPARE_MAX)
  }
  const { max } = connections
  server.on('connection', (socket: Socket) => {
    if (connections.open >= max) return void socket.destroy()
    connections.open++
    socket.once('close', () => connections.open--)
  })
}
