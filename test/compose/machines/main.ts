/**
 * Follows docs/production.md on a Docker engine.
 *
 *   npm run test:machines             everything, in about five minutes; needs root, nft, HAProxy, Pebble and Caddy
 *   npm run test:machines -- first    only the start and the loss of each machine
 */
import { startLedger } from '../../../packages/calls/calls/test/nodes/support/ledger.ts'
import { runChecks } from '../run-checks.ts'
import { firstDay } from './first-day.ts'
import { laterJobs } from './later-jobs.ts'
import { Site } from './site.ts'

const site = new Site()
const ledger = await startLedger()
const world = { site, ledger, admin: site.laptop('admin'), team: site.laptop('team') }
const checks = [
  { name: 'each machine has a network of its own', run: () => site.create() },
  ...firstDay(world),
  ...(process.argv.includes('first') ? [] : laterJobs(world)),
]
const failed = await runChecks(checks, {
  onFailure: () => site.showLogs(),
  always: () => site.remove().finally(ledger.close),
})
process.exitCode = failed === 0 ? 0 : 1
