/** Fault tests, in the order in which they run on the same cluster. */

import { checkCompany } from './company.ts'
import type { Compose } from './compose.ts'
import { killedBriefly, killedForLong, paused } from './faults/kill-and-pause.ts'
import { oldCopy } from './faults/old-copy.ts'
import { partition } from './faults/partition.ts'
import { restartAll } from './faults/restart-all.ts'
import { rollingUpgrade } from './faults/rolling-upgrade.ts'
import { wiped } from './faults/wiped.ts'
import type { Check } from './run-checks.ts'
import type { World } from './world.ts'

const UP_MS = 120_000

/** Variables of faults.yml in seconds. With these times, faults can last longer than the threshold. */
export const SHORT_TIMES: Readonly<Record<string, string>> = {
  ROLLCALL_TEST_INTERVAL_SECONDS: '2',
  ROLLCALL_TEST_THRESHOLD_SECONDS: '15',
  ROLLCALL_TEST_SKEW_SECONDS: '2',
}
const SHORT_THRESHOLD_MS = 15_000

const up = (name: string, compose: Compose, world: World): Check => ({
  name,
  run: async () => {
    await compose.run(['up', '-d'], UP_MS)
    world.followEvents()
    await world.settled()
  },
})

const faultsOf =
  (world: World) =>
  (name: string, run: () => Promise<string>): Check => ({
    name,
    isIndependent: true,
    run: async () => {
      const measured = await run()
      await world.retire()
      return measured
    },
  })

/** Returns all fault tests. `short` is the same project with `SHORT_TIMES`. */
export const faultChecks = (world: World, short: Compose): readonly Check[] => {
  const fault = faultsOf(world)
  return [
    up('the nodes start with an additional network', world.compose, world),
    fault('S1, G5, M2, M3, T1: no acknowledged write is lost after a partition of 60 s with writes on both sides', () =>
      partition(world, { cutMs: 60_000, outlastsThreshold: false }),
    ),
    fault('S5, T3: the state survives two simultaneous restarts of all nodes', () => restartAll(world)),
    fault('S1, T3: a node with a wiped store recovers all entries and resurrects none', () => wiped(world, 'store')),
    fault('S1, T3: a node restored from an old copy reverts no changes and resurrects no entities', () =>
      oldCopy(world),
    ),
    up('the nodes start with short times', short, world),
    fault('L4, L7: after a partition longer than the threshold, all beating agents are active on all nodes', () =>
      partition(world, { cutMs: 25_000, outlastsThreshold: true }),
    ),
    fault('L3, L4: no agent becomes inactive during a rolling upgrade, and no alert fires', () =>
      rollingUpgrade(world, short, SHORT_THRESHOLD_MS),
    ),
    fault('S5, L4: a killed and restarted node loses no data, and no agent becomes inactive', () =>
      killedBriefly(world),
    ),
    fault('L4, L7: agents of a node that is down for long fail over, or are active again after its restart', () =>
      killedForLong(world, SHORT_THRESHOLD_MS),
    ),
    fault('L5: no agent becomes inactive on a suspended node', () => paused(world, SHORT_THRESHOLD_MS)),
    fault('S4, T3: a node with a wiped volume joins as a new node and recovers all entries', () =>
      wiped(world, 'volume'),
    ),
    // The guide is written for the default times. With a skew of 2 s, a busy node that reads the statuses of its peers late
    // takes the delay for a wrong clock, and refuses requests.
    up('the nodes start with the default times', world.compose, world),
    // Comes last, because it leaves the nodes private.
    { name: 'the guide for a company works as printed', isIndependent: true, run: () => checkCompany(world.compose) },
  ]
}

/** Returns the tests whose name contains one of `words`, or all, each after the start of the nodes that it needs. */
export const chosenChecks = (checks: readonly Check[], words: readonly string[]): readonly Check[] =>
  checks
    .filter(
      ({ name, isIndependent }) => !isIndependent || words.length === 0 || words.some((word) => name.includes(word)),
    )
    .filter(({ isIndependent }, place, chosen) => isIndependent || chosen[place + 1]?.isIndependent)
