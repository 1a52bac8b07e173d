/** Puts the routes, heartbeat sockets and event feeds of the registry into the HTTP frame. All call the `Registry` port. */

import type { DeclaredRoute } from '@rollcall/http'
import { HttpServer, type LongConnections } from '@rollcall/http'
import { ActivityBus } from './activity/activity-bus.ts'
import type { GatewayContext } from './context.ts'
import { EventFeeds } from './feeds/event-feeds.ts'
import { localFinder } from './finder/finder.ts'
import { HourlyCount } from './hourly-count.ts'
import type { Gateway, GatewayInit } from './init.ts'
import { Lookup } from './lookup.ts'
import { gatewayRoutes } from './routes.ts'
import { TUNING } from './settings.ts'
import { NativeSocket } from './sockets/native-socket.ts'
import { SocketTable } from './sockets/socket-table.ts'
import { Sweeper } from './sockets/sweeper.ts'
import { UpgradeHandler } from './sockets/upgrade-handler.ts'

export const createGateway = (init: GatewayInit): Gateway => {
  const { registry, clock, log, metrics, calls, cards, modules } = init
  const settings = { ...TUNING, ...init.tuning, ...init.config }
  const server = new HttpServer({ ...init, settings })
  const { transport, app } = server
  const local = {
    ...server.context,
    registry,
    settings,
    calls,
    cards,
    lookup: new Lookup(registry, clock),
    activity: new ActivityBus({ clock, registry, metrics }),
    hourly: { searches: new HourlyCount(clock), transitions: new HourlyCount(clock) },
  }
  const finder = init.widen(localFinder(local))
  const shared: GatewayContext = { ...local, finder }
  const table = new SocketTable(metrics, settings.limits.socketsPerAddress)
  const sweeper = new Sweeper(clock, table, settings)
  const feeds = new EventFeeds(shared)
  const own = gatewayRoutes({ init, shared, feeds, unread: transport.unread, allRoutes: () => routes })
  const routes: readonly DeclaredRoute<never>[] = [...own, ...modules.flatMap((module) => module.routes)]
  server.serve(shared, own)
  for (const module of modules) server.serve({ ...server.context, ...module.host, finder }, module.routes)
  const upgrades = new UpgradeHandler({ ...transport, ...shared, routes, feeds, table, sweeper }, app.server)

  const connections: LongConnections = {
    close() {
      log.info('gateway stopping', { sockets: table.size })
      const own = registry.cluster.self().url
      const others = registry.cluster.urls().filter((url) => url !== own)
      for (const socket of table) {
        if (socket instanceof NativeSocket) socket.sendMoved(others)
        socket.close('going_away')
      }
      feeds.end()
      init.endRequests()
    },
    terminate() {
      log.warn('stop timed out; remaining connections terminated', { sockets: table.size })
      for (const socket of table) socket.terminate()
      upgrades.terminate()
    },
  }

  let endCounting: (() => void) | undefined
  let stopped: Promise<void> | undefined
  return {
    routes,
    async start(at) {
      const bound = await server.listen(at)
      sweeper.start()
      endCounting = registry.events.subscribe({ listener: () => shared.hourly.transitions.add() })
      log.info('gateway listening', { ...bound })
      return bound
    },
    stop() {
      endCounting?.()
      endCounting = undefined
      stopped ??= server.stop(connections).finally(() => sweeper.stop())
      return stopped
    },
    inject: (request) => app.inject(request),
  }
}
