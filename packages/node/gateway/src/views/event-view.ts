/** Converts registry events to JSON for server-sent events. `activity/` has the format of Zynd's activity socket. */

import type { EventJson } from '@rollcall/answers'
import type { RegistryEvent } from '@rollcall/core'
import { isoTime } from '@rollcall/http'

export const eventJson = (event: RegistryEvent): EventJson => ({
  cursor: event.cursor,
  type: event.type,
  at: isoTime(event.atMs),
  ...(event.entityId === undefined ? {} : { entity_id: event.entityId }),
  ...(event.developerId === undefined ? {} : { developer_id: event.developerId }),
  ...(event.serviceId === undefined ? {} : { service_id: event.serviceId }),
  ...(event.goodbyeReason === undefined ? {} : { goodbye_reason: event.goodbyeReason }),
  ...(event.calls === undefined ? {} : { calls: event.calls }),
  ...(event.handle === undefined ? {} : { handle: event.handle }),
  ...(event.fqan === undefined ? {} : { fqan: event.fqan }),
  ...(event.holder === undefined ? {} : { holder: event.holder }),
  ...(event.name === undefined ? {} : { name: event.name }),
  ...(event.category === undefined ? {} : { category: event.category }),
  ...(event.from === undefined ? {} : { from: event.from }),
  ...(event.to === undefined ? {} : { to: event.to }),
  ...(event.reason === undefined ? {} : { reason: event.reason }),
  ...(event.toolsHash === undefined ? {} : { tools_hash: event.toolsHash }),
  ...(event.previousToolsHash === undefined ? {} : { previous_tools_hash: event.previousToolsHash }),
  ...(event.homeNode === undefined ? {} : { home_node: event.homeNode }),
})
