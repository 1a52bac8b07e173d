/** What commands do after a team has replaced the token of its watcher. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company, eventually } from './support/company.ts'

const { cluster, mint, payments, support, listed, server, watch } = await company()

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

test('revoking a token that a watcher got later names the command that removes its instances', async () => {
  const services = [{ name: 'ledger', url: (await server()).url, callable: true }]
  const first = await watch(services, { name: 'east' })
  await listed('ledger')
  await first.stop()
  const token = await mint.payments()
  await watch(services, { name: 'east', token })
  await eventually(
    'a call',
    async () => (await cluster.command('call ledger echo -d {"text":"hi"}', { ROLLCALL_TOKEN: support })).code === 0,
  )
  assert.match(
    (await cluster.command(`token revoke ${token} --remove-instances`)).stderr,
    /ids with `rollcall info SERVICE`.*`rollcall remove`/,
  )
  await cluster.agreed()
  const { stdout } = await cluster.command('info payments/ledger', { ROLLCALL_TOKEN: support })
  const [id] = /zns:[0-9a-f]{32}/.exec(stdout) ?? assert.fail(stdout)
  assert.equal((await cluster.command(`remove ${id}`)).stdout, `removed ${id}`)
  await listed('ledger', 0)
})
