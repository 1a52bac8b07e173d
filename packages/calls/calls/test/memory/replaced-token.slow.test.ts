/** What commands do after a team has replaced the token of its watcher. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company, eventually } from './support/company.ts'

const { cluster, a, b, mint, payments, support, listed, server, watch } = await company()

test('commands use the last token of a file, if all are of one team', async () => {
  const [lost, file] = [await mint.payments(), join(cluster.folder, 'tokens')]
  const command = (line) => cluster.command(line, { ROLLCALL_TOKEN_FILE: file })
  writeFileSync(file, `${lost}\n${payments}\n`)
  for (const line of [`token revoke ${lost}`, 'ls']) {
    const { code, stderr } = await command(line)
    assert.equal(code, 0, stderr)
  }
  writeFileSync(file, `${payments}\n${support}\n`)
  assert.match((await command('ls')).stderr, /expected one token/)
})

for (const name of ['restarted', 'running'])
  test(`--remove-instances goes by the present token of a ${name} watcher`, async () => {
    const services = [{ name, url: (await server()).url, callable: true }]
    const [first, second] = [await mint.payments(), await mint.payments()]
    let token = first
    const start = () => watch(services, { name, token: () => token })
    const watcher = await start()
    await listed(name)
    if (name === 'restarted') await watcher.stop()
    token = second
    if (name === 'restarted') await start()
    const filter = { sinceMs: 0, limit: 9, registeredBy: `token:${a.registry.cluster.tokens.list().at(-1).id}` }
    await eventually(
      'the instance and the watcher',
      async () => (await b.registry.audit.changes(filter)).changes.length === 2,
    )
    const removedWith = async (one) =>
      JSON.parse((await cluster.command(`token revoke ${one} --remove-instances --json`)).stdout).removed
    assert.deepEqual([await removedWith(first), await removedWith(second)], [0, 2])
    await listed(name, 0)
  })
