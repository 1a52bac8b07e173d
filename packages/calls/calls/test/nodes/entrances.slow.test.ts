/**
 * Each entrance on real sockets, with real processes as servers. The folder `memory` has the details of rules, approval and sessions,
 * and `relay/calls.slow.test.ts` has the relay.
 */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { company, eventually } from './support/company.ts'
import { accountAt } from './support/guarded.ts'
import { BY_HAND, isRunning } from './support/servers.ts'

const { cluster, b, payments, support, listed, callable, editor, editorOf, plainOf, watch } = await company()
const starts = join(cluster.folder, 'starts')
await watch([
  { name: 'notes', ...BY_HAND, callable: true, env: { STARTS_FILE: starts } },
  { name: 'locked', ...BY_HAND, callable: true, env: { LOCK: randomUUID() } },
])
for (const name of ['notes', 'locked']) await callable(`${name}:about`)
const model = await editor(support)
const command = async (line) => {
  const { code, stderr } = await cluster.command(line, { ROLLCALL_TOKEN: payments })
  assert.equal(code, 0, stderr)
}

test('the process that was started to read the tools has ended', async () => {
  const pids = readFileSync(starts, 'utf8').trim().split('\n').map(Number)
  await eventually('its end', () => !pids.some(isRunning))
})

/** Each returns a function that calls a tool of notes, and returns the text of the result or the error. */
const ENTRANCES = {
  'call_tool at /mcp': async () => (tool) => model.text(`notes:${tool}`),
  'POST /v1/calls': async () => (tool) => accountAt(b.url, support).call(`notes:${tool}`),
  '/mcp/TEAM/NAME': async () => {
    const session = plainOf('notes')
    await session.begin()
    return session.call
  },
}

for (const [entrance, open] of Object.entries(ENTRANCES))
  test(`Q4: through ${entrance}, a call reaches the process of its session unless a rule disables the tool`, async () => {
    const call = await open()
    const pid = await call('about')
    assert.ok(isRunning(Number(pid)), pid)
    await command('service disable payments/notes:about')
    assert.match(await call('about'), /^forbidden: .*its team has disabled the tool/)
    await command('service enable payments/notes:about')
    assert.equal(await call('about'), pid)
  })

test('a caller whose process was killed is refused once, with the signal, and then gets a new one', async () => {
  const pid = await model.text('notes:about')
  assert.match(pid, /^\d+$/)
  process.kill(Number(pid), 'SIGKILL')
  const refusal = await eventually('the refusal', async () => {
    const answer = await model.text('notes:about')
    return !answer.startsWith('call_interrupted') && answer
  })
  assert.match(refusal, /^session_ended: .*was ended by SIGKILL.*was not called/)
  assert.ok(isRunning(Number(await model.text('notes:about'))))
})

test('a server with a lock works for one editor, and a second one is told about shared', async () => {
  const { client, use } = await editorOf('locked', { mode: 'auto' })
  assert.ok(isRunning(Number((await use('about')).content[0].text)))
  assert.match(await model.text('locked:about'), /^agent_offline: .*exited with code 1.*`shared`/)
  assert.match((await plainOf('locked').begin()).text, /`shared`/)
  await listed('locked')
  await client.transport.terminateSession()
  assert.match(await model.text('locked:about'), /^\d+$/)
})
