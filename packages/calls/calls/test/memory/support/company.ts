/** The company of the tests with processes, in memory: real nodes, watchers and commands. */
import './nodes.ts'
import { after } from 'node:test'
import { LocalCluster } from '../../../../../../test/access/local-cluster.ts'
import { company as companyOn } from '../../nodes/support/company.ts'
import { starterInMemory } from './nodes.ts'
import { runClock } from './time.ts'

export { eventually } from '../../nodes/support/company.ts'

export const company = async (settings) => {
  const stopClock = runClock()
  const started = await companyOn(settings, new LocalCluster(starterInMemory()))
  after(stopClock)
  return started
}
