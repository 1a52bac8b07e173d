/** Measures what the first visitor of the dashboard waits for after a start, and each later one. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { loadNodeKey } from '@rollcall/data'
import { nativeSigner } from '@rollcall/identity/node'
import { nodeIdOf } from '@rollcall/protocol'
import { inTurns, withLoneNode } from './in-turns.ts'
import { median } from './ratios.ts'
import { activeRows } from './seed/active.ts'
import { writeStore } from './seed/stores.ts'

const SETTINGS = ['heartbeat.inactive_threshold_seconds=3000', 'limits.reads_per_address_per_minute=0']
const PATH = '/v1/services?implied=true&sort=worst&idle=false&limit=50'
/** A node ranks its services in the first seconds after its start. A request that comes sooner waits for that. */
const VISIT_AFTER_MS = 10_000
const FIRST = 'first request, 10 s after the start'

const timePage = async (node) => {
  const startedMs = performance.now()
  const { services } = await (await fetch(node.url + PATH)).json()
  assert.equal(services.length, 50)
  return performance.now() - startedMs
}

export const firstPage = {
  name: 'first-page',
  argument: 'VERSION',
  what: 'the first page of the dashboard with 100 000 services, beside a release',
  run: (options) => {
    const seed = randomBytes(32)
    options.say('signing registrations and heartbeats')
    const rows = [...activeRows(options.quick ? 5_000 : 100_000, nodeIdOf(nativeSigner(seed).publicKey), [])]
    return inTurns(options, { [FIRST]: 0.1 }, (command, root) =>
      withLoneNode(command, SETTINGS, async (node) => {
        await writeStore(node.dataDir, rows, root)
        await loadNodeKey(node.dataDir, seed)
        await node.start(600_000)
        await pause(VISIT_AFTER_MS)
        const times = []
        while (times.length < 6) times.push(await timePage(node))
        return [
          { what: FIRST, value: times[0], unit: 'ms' },
          { what: 'later requests', value: median(times.slice(1)), unit: 'ms' },
        ]
      }),
    )
  },
}
