import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company } from './support/company.ts'
import { PRIVATE, withLedger } from './support/lasting.ts'

const world = await company(PRIVATE)
const { cluster } = world
const { done, assertDisabled, stopAll, startAll } = await withLedger(world)

test('Q3: a tool stays disabled after a restore', async () => {
  await done('service disable payments/ledger:delete_account')
  const backup = join(cluster.folder, 'a.backup')
  await stopAll()
  await done(`backup ${backup} --data ${join(cluster.folder, 'a')}`)
  for (const name of ['a', 'b']) rmSync(join(cluster.folder, name, 'store'), { recursive: true })
  await done(`restore ${backup} --data ${join(cluster.folder, 'a')} --force`)
  for (const node of await startAll()) await assertDisabled(node)
})
