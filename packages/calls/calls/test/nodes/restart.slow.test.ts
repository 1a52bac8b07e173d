/** What owners and callers see when the source of a local server changes, and when it or its watcher restarts. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company, eventually } from './support/company.ts'
import { accountAt } from './support/guarded.ts'
import { BY_HAND, isRunning } from './support/servers.ts'

const { cluster, b, mint, payments, support, callable, editor, watch } = await company([
  'limits.reads_per_address_per_minute=0',
])
const SOURCE = readFileSync(BY_HAND.args[0], 'utf8')
const WITH_NEW_TOOL = SOURCE.replace('const tools = {', "$& added: () => text('new'),")
const [model, script] = [await editor(support), accountAt(b.url, support)]
const command = (line, token = payments) => cluster.command(line, { ROLLCALL_TOKEN: token })

/** Offers a copy of the server, which a test can then edit. */
const offered = async (name, more, options) => {
  const file = join(cluster.folder, `${name}.mjs`)
  writeFileSync(file, SOURCE)
  const watcher = await watch([{ name, command: process.execPath, args: [file], callable: true, ...more }], options)
  await callable(`${name}:about`)
  return { file, watcher }
}

for (const shared of [false, true]) {
  const name = shared ? 'common' : 'own'
  test(`R16: a tool that was added to the source runs after the restart that its error names, with shared: ${shared}`, async () => {
    const { file } = await offered(name, { shared })
    const pid = Number(await model.text(`${name}:about`))
    writeFileSync(file, WITH_NEW_TOOL)
    const refusal = await model.text(`${name}:added`)
    assert.match(refusal, /process of the server is older than that change/)
    const [, line] = /`rollcall (.*)`/.exec(refusal)
    assert.match((await command(line, support)).stderr, /needs a token of the team/)
    assert.ok(isRunning(pid))
    assert.match((await command(line)).stdout, /; 1 session ended$/)
    await eventually('the end of the process', () => !isRunning(pid))
    await callable(`${name}:added`)
    assert.match(await model.text(`${name}:added`), /its team has restarted the service, so its state is lost/)
    assert.equal(await model.text(`${name}:added`), 'new')
  })

  test(`R16: a restart lets a running call finish, with shared: ${shared}`, async () => {
    const [until, idle] = [join(cluster.folder, `${name}-released`), await editor(support)]
    await idle.call(`${name}:about`)
    const pid = Number(await model.text(`${name}:about`))
    const running = model.text(`${name}:block`, { until, answersOthers: true })
    await eventually('the call', () => existsSync(`${until}.began`))
    const restart = command(`service restart payments/${name}`)
    await eventually('the restart', async () => /restarted the service/.test(await idle.text(`${name}:typed`, {})))
    writeFileSync(until, '')
    assert.deepEqual([await running, (await restart).code], ['done', 0])
    await eventually('the end of the process', () => !isRunning(pid))
  })
}

test('R16: a server with a lock has its new tools read once its running call has ended', async () => {
  const [until, starts] = ['unlocked', 'starts'].map((name) => join(cluster.folder, name))
  const { file } = await offered('locked', { env: { LOCK: randomUUID(), STARTS_FILE: starts } })
  const pids = () => readFileSync(starts, 'utf8').trim().split('\n').map(Number)
  const running = model.text('locked:block', { until })
  await eventually('the call', () => existsSync(`${until}.began`))
  writeFileSync(file, WITH_NEW_TOOL)
  const [before, restart] = [pids().length, command('service restart payments/locked')]
  await eventually('a start that meets the lock', () => pids().length > before && !isRunning(pids().at(-1)))
  writeFileSync(until, '')
  assert.deepEqual([await running, (await restart).code], ['done', 0])
  await callable('locked:added')
})

test('R13: callers, doctor and restart say that a server with a syntax error fails to start', async () => {
  const { file } = await offered('broken')
  await model.call('broken:select', { name: 'staging' })
  writeFileSync(file, `${SOURCE}}`)
  const refusal = await script.call('broken:about')
  assert.match(refusal, /its server fails to start.*its output is in the log of its watcher/)
  assert.doesNotMatch(refusal, /lock|shared/)
  await eventually(
    'the obstacle',
    async () => (await script.ask('GET', '/v1/services/payments/broken')).calls.reason === 'no_start',
  )
  assert.match((await command('doctor payments/broken')).stdout, /its server fails to start/)
  assert.equal(await model.text('broken:empty'), 'emptied staging')
  const failed = await command('service restart payments/broken')
  assert.equal(failed.code, 1)
  assert.match(failed.stdout, /has failed to restart: its server fails to start/)
  writeFileSync(file, SOURCE)
  assert.equal((await command('service restart payments/broken')).code, 0)
  await callable('broken:about')
  assert.equal(await script.call('broken:empty'), 'emptied live')
})

test('after a restart of the watcher, only a connection that had a session there is refused, and only once', async () => {
  const { watcher } = await offered('kept', {}, { name: 'again' })
  const unused = await editor(support)
  await model.call('kept:select', { name: 'staging' })
  await script.call('kept:about')
  await watcher.stop()
  await offered('kept', {}, { name: 'again' })
  assert.equal(
    await eventually('the new watcher', async () => (await script.call('kept:empty')).replace(/^agent_offline.*/, '')),
    'emptied live',
  )
  assert.equal(await unused.text('kept:empty'), 'emptied live')
  assert.match(await model.text('kept:empty'), /watcher that has restarted.*its state is lost/)
  assert.equal(await model.text('kept:empty'), 'emptied live')
})

test("a caller's process ends with their token, and that of another caller stays", async () => {
  await offered('leaving')
  const token = await mint.support()
  const [own, other] = [await accountAt(b.url, token).call('leaving:about'), await script.call('leaving:about')].map(
    Number,
  )
  assert.ok(isRunning(own))
  await cluster.command(`token revoke ${token}`)
  await eventually('the end of the process', () => !isRunning(own))
  assert.ok(isRunning(other))
})
