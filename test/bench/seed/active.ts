import { putClock, putEntry, type StoreOp } from '@rollcall/core'
import { type EntityRecord, entryDelta, type NodeId } from '@rollcall/protocol'
import { AgentTexts } from './agent-texts.ts'
import { beatRow, registered } from './entity.ts'

/** Maximum records that are kept for the caller. */
const SERVERS_MAX = 2_000

/** Yields active entities. Every tenth speaks MCP and every fifth A2A. Keeps the first that speak MCP in `servers`. */
export function* activeRows(count: number, home: NodeId, servers: EntityRecord[]): Generator<StoreOp> {
  const texts = new AgentTexts()
  const wallMs = Date.now()
  for (let number = 0; number < count; number++) {
    const fields = texts.fields(number)
    const protocols = number % 10 === 0 ? ['mcp'] : number % 5 === 1 ? ['a2a'] : []
    // Lists show the newest entities first. Equal times would make the order a matter of ids, which takes much longer.
    const record = registered(number, wallMs - count + number, { ...fields, capability_summary: { protocols } })
    if (protocols.includes('mcp') && servers.length < SERVERS_MAX) servers.push(record)
    yield putEntry(entryDelta(record))
    yield beatRow(record, { number, wallMs, home })
  }
  yield putClock(wallMs)
}
