/**
 * HTTP API, heartbeat sockets and event feed of a node on one port. All of them call the `Registry` port.
 *
 * Phases: created → started → stopping → stopped. A stopping gateway rejects new requests with 503, and guarantees that
 * they never run. It sends native sessions the URLs of other nodes, closes every socket with 1001 and completes the
 * requests in progress.
 */

import type { FastifyInstance } from 'fastify'
import { makeContext } from './context.ts'
import { EventFeeds } from './feeds/event-feeds.ts'
import { Forwarder } from './forward/forwarder.ts'
import { makeApp } from './http/app.ts'
import { followRenewals } from './http/https-server.ts'
import { makeTransport, type Transport } from './http/transport.ts'
import type { Gateway, GatewayInit } from './init.ts'
import { describeRoutes } from './pages/openapi.ts'
import { gatewayRoutes } from './routes.ts'
import { mountRoute } from './routing/mount.ts'
import { NativeSocket } from './sockets/native-socket.ts'
import { SocketTable } from './sockets/socket-table.ts'
import { Sweeper } from './sockets/sweeper.ts'
import { UpgradeHandler } from './sockets/upgrade-handler.ts'

/**
 * Connections that the system accepts before the node does. Thousands of agents reconnect at once after a failure, and those
 * beyond the default of 511 would wait for up to half a minute.
 */
const BACKLOG = 4_096

/** Creates a gateway. Throws a RangeError if the settings contradict one another (L11). */
export const createGateway = (init: GatewayInit): Gateway => {
  let isStopping = false
  const shared = makeContext(init, () => isStopping)
  const { registry, settings, clock, metrics } = shared
  const transport = makeTransport(shared, { ...init, cluster: registry.cluster })
  const forwarder =
    init.fullNodeUrls && new Forwarder({ ...shared, signer: init.signer, fullNodeUrls: init.fullNodeUrls })
  const table = new SocketTable(metrics, settings.socketsPerAddressMax)
  const sweeper = new Sweeper(clock, table, settings)
  const feeds = new EventFeeds(shared)
  const extension = init.extension?.(shared)
  const native = gatewayRoutes({ init, shared, feeds, unread: transport.unread })
  const routes = [...native, ...(extension?.routes ?? [])]
  const app = makeApp(transport)
  app.addHook('preClose', async () => extension?.stop())
  app.register(async (scope) => {
    await describeRoutes(scope, shared)
    scope.register(async (described) => {
      for (const declared of routes)
        mountRoute(described, declared, { shared, forwarder, isNative: native.includes(declared) })
    })
  })
  const upgrades = new UpgradeHandler({ ...transport, routes, feeds, table, sweeper, relay: init.relay }, app.server)

  let endCounting: (() => void) | undefined
  let endRenewals: (() => void) | undefined
  let stopped: Promise<void> | undefined
  return {
    routes,
    readAccess: shared.readAccess,

    async start({ host, port }) {
      await app.listen({ host, port, backlog: BACKLOG })
      sweeper.start()
      // An edge node passes searches to a full node, which asks its own links.
      if (forwarder === undefined) shared.links.start()
      transport.unread.start()
      endRenewals = init.tls && followRenewals(app.server, init.tls)
      endCounting = registry.events.subscribe({ listener: () => shared.hourly.transitions.add() })
      const address = app.server.address()
      if (address === null || typeof address === 'string') throw new Error('the server has no TCP address')
      shared.log.info('gateway listening', { host: address.address, port: address.port })
      return { host: address.address, port: address.port }
    },
    stop() {
      stopped ??= stopGateway(app, { ...transport, table, sweeper, feeds, upgrades, forwarder }, () => {
        isStopping = true
        endCounting?.()
        endRenewals?.()
      })
      return stopped
    },
    inject: (request) => app.inject(request),
  }
}

interface Running extends Transport {
  readonly table: SocketTable
  readonly sweeper: Sweeper
  readonly feeds: EventFeeds
  readonly upgrades: UpgradeHandler
  readonly forwarder: Forwarder | undefined
}

const stopGateway = async (app: FastifyInstance, context: Running, begin: () => void): Promise<void> => {
  begin()
  const { table, sweeper, feeds, upgrades, registry, settings, clock, log } = context
  log.info('gateway stopping', { sockets: table.size })
  const own = registry.cluster.self().url
  const others = registry.cluster.urls().filter((url) => url !== own)
  for (const socket of table) {
    if (socket instanceof NativeSocket) socket.sendMoved(others)
    socket.close('going_away')
  }
  feeds.end()
  context.forwarder?.endStreams()
  context.cards.stop()
  const cancel = clock.schedule(settings.stopTimeoutMs, () => {
    log.warn('stop timed out; remaining connections terminated', { sockets: table.size })
    for (const socket of table) socket.terminate()
    upgrades.terminate()
    app.server.closeAllConnections()
  })
  try {
    await app.close()
  } finally {
    cancel()
    sweeper.stop()
    context.links.stop()
    context.unread.stop()
    context.forwarder?.stop()
  }
}
