/** The clusters of the folder above, on the network and the clock in memory. */
import { starterInMemory } from '../../../packages/calls/calls/test/memory/support/nodes.ts'
import { pass, runClock } from '../../../packages/calls/calls/test/memory/support/time.ts'
import { LocalCluster } from '../local-cluster.ts'
import { Machines } from '../machines.ts'

/** Lets time pass, and a millisecond with each request, because of two changes with the same time only one counts. */
const startTime = () => {
  const stopClock = runClock()
  const { fetch } = globalThis
  globalThis.fetch = (...request) => pass(1).then(() => fetch(...request))
  return () => {
    globalThis.fetch = fetch
    stopClock()
  }
}

let clusters = 0
let stopTime = null

/** All clusters share one clock, which runs until the last is cleared. */
const withClock = (cluster) => {
  if (clusters++ === 0) stopTime = startTime()
  const clear = cluster.clear.bind(cluster)
  return Object.assign(cluster, { clear: () => clear().finally(() => --clusters === 0 && stopTime()) })
}

export const clusterInMemory = () => withClock(new LocalCluster(starterInMemory()))

export const machinesInMemory = () => withClock(new Machines(undefined, starterInMemory()))
