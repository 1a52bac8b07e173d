import type { Host, Part } from '@rollcall/module'
import { CardFetcher } from './cards.ts'
import type { METRICS } from './metrics.ts'
import { cardRoutes } from './routes.ts'
import type { CARD_SETTINGS } from './settings.ts'

export type CardsHost = Host<typeof CARD_SETTINGS, typeof METRICS>

export const createPart = (host: CardsHost): Part => {
  const cards = new CardFetcher(host)
  return { routes: cardRoutes, ports: { cards }, endRequests: () => cards.stop() }
}
