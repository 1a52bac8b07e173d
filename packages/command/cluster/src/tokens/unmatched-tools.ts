/** A selection may name what is registered later, so an item that matches nothing is only worth a warning. */
import { type RollcallClient, RollcallError } from '@rollcall/client'
import {
  ALL_TOOLS,
  formatSelected,
  isJsonObject,
  matchesPattern,
  type Selected,
  type Selection,
} from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'

/** The most that a node returns at once. */
const PAGE = 50

export const warnOfUnmatched = async (
  terminal: Terminal,
  client: RollcallClient,
  selection: Selection = [],
): Promise<void> => {
  for (const [service, items] of Map.groupBy(selection, ({ team, service }) => `${team}/${service}`)) {
    const unmatched = await unmatchedIn(client, service, items).catch((error: unknown) => {
      if (!(error instanceof RollcallError)) throw error
      return error.code === 'service_not_found' ? items : []
    })
    for (const item of unmatched) terminal.warn(`${formatSelected(item)} matches no tool that runs now`)
  }
}

/** A whole service only has to exist, because one behind the relay has no tools. */
const unmatchedIn = async (client: RollcallClient, service: string, items: Selection): Promise<readonly Selected[]> => {
  let left = items.filter(({ tools }) => tools !== ALL_TOOLS)
  let offset = 0
  for (;;) {
    const page = await client.read(
      `/v1/tools?${new URLSearchParams({ service, limit: `${PAGE}`, offset: `${offset}` })}`,
    )
    const ids = Array.isArray(page.tools) ? page.tools.filter(isJsonObject).map(({ id }) => String(id)) : []
    const names = ids.map((id) => id.slice(id.indexOf(':') + 1))
    left = left.filter(({ tools }) => !names.some((name) => matchesPattern(tools, name)))
    if (left.length === 0 || typeof page.next_offset !== 'number' || page.next_offset <= offset) return left
    offset = page.next_offset
  }
}
