/** One node for all tests of a file, and desks whose commands use it. */
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { Desk } from '../../../packages/command/cli/test/command.ts'
import { Cluster } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'

export const startRegistry = async (settings = []) => {
  // The tests poll.
  const cluster = await Cluster.start(1, ['limits.reads_per_address_per_minute=10000000', ...settings])
  const node = cluster.node(0)
  const client = new RollcallClient({ registries: [node.url] })
  const desks = []
  after(() => Promise.all([...desks.map((desk) => desk.clear()), cluster.stop()]))

  const newDesk = async () => {
    const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-watcher-')), [])
    desk.environment.ROLLCALL_REGISTRY_URL = node.url
    desks.push(desk)
    return desk
  }
  const named = async (name) => (await client.search({ name, status: 'any' })).results
  /** Waits until the only entry of this name has a property. */
  const shown = async (name, is) => {
    const { value } = await until(60_000, `${name}: ${is}`, async () => {
      const hits = await named(name)
      const entity = hits.length === 1 ? await client.get(hits[0].entity_id) : undefined
      if (entity !== undefined && is(entity)) return entity
      throw new Error(JSON.stringify(entity ?? hits))
    })
    return value
  }
  return { node, client, newDesk, named, shown }
}

export const isActive = ({ status }) => status === 'active'
export const hasFailed = ({ status, inactive_reason: reason }) => status === 'inactive' && reason === 'check_failed'
