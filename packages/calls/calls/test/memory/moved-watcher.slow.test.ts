/** Rules about a watcher whose file has moved. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { targetOf } from '../../../watcher/src/index.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, payments, listed, server, watch } = await company()
const command = async (line) => {
  const { stdout, stderr } = await cluster.command(line, { ROLLCALL_TOKEN: payments })
  return stdout + stderr
}
const answers = (name, pattern) =>
  eventually(`${pattern} from ${name}`, async () =>
    pattern.test(await command(`call ${name} echo -d {"text":"passed"}`)),
  )

test('Q4: a rule by name survives a move, and one with the id of the old place names the cause', async (t) => {
  const [{ url }, names] = [await server(), ['fresh', 'stored']]
  const follow = async (to) => to.want(names.map((name) => targetOf({ name, url, callable: true })))
  const startIn = (folder) => watch([], { name: 'east', sources: [{ name: `${folder}/services.yaml`, follow }] })
  const first = await startIn('/before')
  for (const name of names) await listed(name)
  const [{ entity }] = a.registry.catalog.watchers()
  // A member that has been down since this node started has no version.
  const view = a.registry.cluster.view()
  const nodes = view.nodes.map((node) => ({ ...node, version: '' }))
  t.mock.method(a.registry.cluster, 'view', () => ({ ...view, nodes }))
  await command('service watchers payments/fresh east')
  t.mock.restoreAll()
  await command(`service watchers payments/stored ${entity.id}`)

  await first.stop()
  await startIn('/after')
  await answers('fresh', /passed/)
  await answers('stored', /allowed name but another id, because its files have moved/)
  await command('service watchers payments/stored east')
  await answers('stored', /passed/)
  assert.match(await command('service watchers payments/stored east --remove'), /no watcher, until/)
  assert.match(await command(`service watchers payments/fresh ${entity.id} --remove`), /no watcher, until/)
})
