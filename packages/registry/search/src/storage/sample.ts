import type { EntityId, ServiceId } from '@rollcall/protocol'
import type { SearchDocument } from '../document.ts'

const text = 'InvoiceParser translates forecasts; Übersetzungen für São Paulo, 天気予報, gpt-4 kubernetes_deployments'

/**
 * Example documents with all kinds of words. An index of them differs whenever documents are indexed in another way, for
 * example with another stemmer.
 */
export const EXAMPLES: readonly SearchDocument[] = [text, `${text}. ${text}`].map((summary, i) => ({
  id: `zns:${String(i).repeat(32)}` as EntityId,
  type: 'agent',
  name: 'Weather-Bot HTTPServer',
  category: 'Data & Travel',
  tags: ['Finance', 'running shoes', ' Straße, Cafe\u0301'],
  summary,
  capabilityWords: ['summarise meetings', 'bookings'],
  version: 'V2.0.0-RC1',
  labels: { Env: ' Straße' },
  serviceId: `zns:service:${'0'.repeat(32)}` as ServiceId,
  developerId: 'developer',
  provider: 'provider',
  registeredAtMs: 0,
  status: 'active',
  lastActiveMs: 0,
}))
