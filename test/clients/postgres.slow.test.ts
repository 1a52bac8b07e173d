/** Runs the example that copies a registry to PostgreSQL against two nodes. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { repoRoot } from '../../scripts/repo.ts'
import { copyExample } from '../e2e/support/example-agent.ts'
import { Cluster, killWithThisProcess } from '../e2e/support/node-process.ts'
import { type Database, startPostgres, withoutPostgres } from '../e2e/support/postgres.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'

let cluster: Cluster
let database: Database
let folder: string

before(async () => {
  if (withoutPostgres !== false) return
  cluster = await Cluster.start(2, [])
  database = await startPostgres()
  // Inside the checkout, so that module resolution finds the packages.
  await mkdir(join(repoRoot, '.data'), { recursive: true })
  folder = await mkdtemp(join(repoRoot, '.data/postgres-'))
  await copyExample(cluster, folder, 'search-in-postgres.ts')
})

after(async () => {
  if (withoutPostgres !== false) return
  await database.stop()
  await cluster.stop()
  await rm(folder, { recursive: true, force: true })
})

const startCopy = (): ChildProcess => {
  const child = spawn(process.execPath, ['search-in-postgres.ts'], {
    cwd: folder,
    env: { ...process.env, ...database.env },
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  killWithThisProcess(child, 'SIGKILL')
  return child
}

const crash = async (child: ChildProcess): Promise<void> => {
  const exited = once(child, 'exit')
  child.kill('SIGKILL')
  await exited
}

test('a copy in PostgreSQL follows the registry, also over a crash', { skip: withoutPostgres }, async () => {
  const registries = [cluster.node(1).url]
  const clientOf = (name: string) => new RollcallClient({ registries, signer: new ZyndAgent(name).signer })
  const register = (name: string, summary: string) =>
    clientOf(name).register({ name, entity_url: 'http://127.0.0.1:5000', summary })
  const matches = async (text: string): Promise<string> => {
    const rows = await database.sql`
      select record->>'name' as name from entity
      where words @@ websearch_to_tsquery('english', ${text}) order by name`
    return rows.map(({ name }) => name).join()
  }
  const untilFound = (text: string, names: string) =>
    until(20_000, `${names || 'nothing'} for ${text}`, async () => (await matches(text)) === names)

  const gone = await register('before', 'Translates invoices')
  const first = startCopy()
  await untilFound('translating invoice', 'before')
  await register('during', 'Pays invoices')
  await untilFound('invoice', 'before,during')
  await crash(first)
  await clientOf('before').deregister(gone.entity_id)
  await register('after', 'Checks invoices')
  const second = startCopy()
  await untilFound('invoice', 'after,during')
  assert.equal((await database.sql`select from feed`).length, 1)
  await crash(second)
})
