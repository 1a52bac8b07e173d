/**
 * Container tests on a Docker engine. First tests docker-compose.yml as released: builds the image, starts all containers, and
 * stops and restarts a node. Then injects faults into the same containers with additional networks (faults.yml). Removes all
 * containers at the end.
 *
 *   node scripts/bootstrap.mjs test/compose/main.ts              everything
 *   node scripts/bootstrap.mjs test/compose/main.ts wiped L5     only the fault tests whose name contains one of these words
 *
 * `ROLLCALL_TEST_ROUNDS=20` makes the check of alerts run 20 deployments and 20 crashes instead of 3.
 *
 * A separate project name, image name and ports prevent conflicts with other clusters on the same engine. The last line is
 * `tests: N passed, N failed, N skipped`.
 */

import { Compose } from './compose.ts'
import { chosenChecks, faultChecks, SHORT_TIMES } from './fault-checks.ts'
import { NODES } from './nodes.ts'
import { runChecks } from './run-checks.ts'
import { shippedChecks } from './shipped.ts'
import { World } from './world.ts'

const REMOVE_MS = 60_000

const shipped = await Compose.create(NODES)
const faulty = shipped.with('test/compose/faults.yml')
const short = shipped.with('test/compose/faults.yml', SHORT_TIMES)

if (shipped.isEngineAvailable()) {
  const world = new World(faulty)
  const faults = chosenChecks(faultChecks(world, short), process.argv.slice(2))
  const failed = await runChecks([...shippedChecks(shipped), ...faults], {
    onFailure: () => faulty.showLogs(),
    always: async () => {
      try {
        await world.stop()
      } finally {
        await faulty.remove(REMOVE_MS)
      }
    },
  })
  process.exitCode = failed === 0 ? 0 : 1
} else {
  console.log('not ok Docker engine not reachable; start it or set DOCKER_HOST')
  console.log('tests: 0 passed, 1 failed, 0 skipped')
  process.exitCode = 1
}
