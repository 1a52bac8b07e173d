/** The gateway of its own tests, with the routes of this package. */
import * as gateway from '../../gateway/test/support/harness.ts'
import { discoveryRoutes, InstanceIndexes } from '../src/index.ts'

export { addEntity, postJson } from '../../gateway/test/support/harness.ts'

export const startGateway: typeof gateway.startGateway = (t, settings, change = {}) => {
  const indexes = new InstanceIndexes(change.clock ?? gateway.systemClock)
  return gateway.startGateway(t, settings, { extension: discoveryRoutes(indexes), ...change })
}
