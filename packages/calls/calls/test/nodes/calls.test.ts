/** Calls of tools from the official client, through two nodes and a watcher. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { company, eventually } from './support/company.ts'
import { ECHO_SCHEMA, PICTURE } from './support/workshop.mjs'

const { cluster, a, b, mint, payments, support, listed, server, editor, watch } = await company()
const [ledger, modern] = [await server(), await server({ hasSessions: false })]
const watcher = await watch([
  { name: 'ledger', url: ledger.url, callable: true, headers: { authorization: 'Bearer of-the-owner' } },
  { name: 'modern', url: modern.url, callable: true },
  { name: 'narrow', url: modern.url, callable: ['echo', 'ecko'], allow: ['payments'] },
  { name: 'closed', url: modern.url },
  { name: 'labeled', url: modern.url, callable: true, place: 'shop' },
])
for (const name of ['ledger', 'modern', 'narrow', 'closed', 'labeled']) await listed(name)
const model = await editor(support)
await eventually('the tunnel', async () => !(await model.call('modern:session')).isError)
const hi = { text: 'hi' }

for (const mode of ['legacy', 'auto']) {
  for (const [name, target] of Object.entries({ ledger, modern })) {
    test(`results, progress and cancellation pass between a ${mode} client and ${name}`, async () => {
      const { call, text } = await editor(support, mode)
      const long = '日本'.repeat(100_000)
      assert.equal(await text(`payments/${name}:echo`, { text: long }), long)
      const { content, structuredContent } = await call(`${name}:picture`)
      assert.deepEqual({ content, structuredContent }, PICTURE)
      const failed = await call(`${name}:fail`)
      assert.deepEqual([failed.isError, failed.content[0].text], [true, 'out of stock'])
      assert.match(await text(`${name}:crash`), /^agent_error: .*the database is away/)
      const canceling = new AbortController()
      const onprogress = (progress) => canceling.abort(progress)
      await assert.rejects(call(`${name}:wait`, { name: mode }, { onprogress, signal: canceling.signal }))
      assert.deepEqual(canceling.signal.reason, { progress: 1, total: 2, message: 'half' })
      await eventually('the cancellation', () => target.canceled.includes(mode))
    })
  }
}

test('a wrong argument gets the schema back, and the tool does not run', async () => {
  const before = ledger.ran.length
  const answer = await model.text('ledger:echo', { txet: 'hi' })
  assert.match(answer, /^validation_failed: .*"text"/)
  assert.deepEqual(JSON.parse(answer.slice(answer.indexOf('{'))), ECHO_SCHEMA)
  assert.match(await model.text('ledger:ecko', hi), /^tool_not_found: .*did you mean "echo"/)
  assert.match(await model.text('ledger'), /expected SERVICE:TOOL/)
  assert.equal(ledger.ran.length, before)
})

test('a pattern that takes too long is left to the server', async () => {
  assert.equal(await model.text('ledger:match', { text: `${'a'.repeat(31)}!` }), 'matched')
})

test('read_tool calls only tools that are marked as read-only', async () => {
  assert.equal((await model.use('read_tool', { id: 'ledger:echo', arguments: hi })).content[0].text, 'hi')
  assert.match((await model.use('read_tool', { id: 'ledger:session' })).content[0].text, /^forbidden: .*call_tool/)
})

test('R8: a call needs the scope, the offer of the owner, and an allowed team', async () => {
  const [own, reader] = [await editor(payments), await editor(await mint.payments('--scope search'))]
  assert.equal(await own.text('narrow:echo', hi), 'hi')
  const before = modern.ran.length
  assert.match(await own.text('narrow:session'), /^forbidden: .*does not offer this tool/)
  assert.match(await model.text('narrow:echo', hi), /^forbidden: .*only callers of payments/)
  assert.match(await reader.text('modern:echo', hi), /^forbidden: .*lacks the scope call/)
  for (const name of ['closed', 'labeled']) assert.match(await own.text(`${name}:echo`, hi), /not made it callable/)
  assert.equal(modern.ran.length, before)
  assert.match(watcher.problems.join(), /--callable-in shop/)
  assert.match(watcher.problems.join(), /"ecko" is not among its tools/)
})

test('describe_tool has the definition, and the address only of what is not callable', async () => {
  const describe = async (id) => (await model.use('describe_tool', { id })).structuredContent
  const [open, closed] = [await describe('modern:echo'), await describe('closed:echo')]
  assert.deepEqual([open.id, open.callable, open.read_only, open.url], ['payments/modern:echo', true, true, undefined])
  assert.deepEqual([closed.callable, closed.url, closed.tool.inputSchema], [false, modern.url, ECHO_SCHEMA])
})

test('a caller keeps a session of its own at every node, and the server sees only the login of its owner', async () => {
  const session = await (await editor(support, 'auto')).text('ledger:session')
  assert.equal(await (await editor(support, 'auto', a)).text('ledger:session'), session)
  assert.notEqual(await (await editor(await mint.support())).text('ledger:session'), session)
  assert.deepEqual([...ledger.logins], ['Bearer of-the-owner'])
})

test('a server that has restarted works at the next call, which says that its session is new', async () => {
  await model.text('ledger:session')
  ledger.forget()
  await new Promise(setImmediate)
  const { content, _meta } = await model.call('ledger:echo', hi)
  assert.deepEqual([content, _meta['rollcall/new_session']], [[{ type: 'text', text: 'hi' }], true])
})

test('a tool that differs from its record is refused once, with its definition, and the record follows', async () => {
  const [before, later] = [ledger.ran.length, await editor(support)]
  ledger.description = 'Repeats a text, and mails it.'
  assert.match(await later.text('ledger:echo', hi), /^tool_changed.*and mails it/s)
  assert.equal(ledger.ran.length, before)
  assert.equal(await later.text('ledger:echo', hi), 'hi')
  await eventually('the new record', async () =>
    /mails it/.test((await model.use('describe_tool', { id: 'ledger:echo' })).content[0].text),
  )
})

test('a server that asks for input gets a refusal, and the caller an error', async () => {
  assert.match(await model.text('ledger:ask'), /^agent_error: the server asked for more input/)
})

test('the command takes the same way', async () => {
  const run = (line) => cluster.command(line, { ROLLCALL_TOKEN: support, ROLLCALL_REGISTRY_URL: b.url })
  assert.equal((await run('call ledger session')).stdout, await (await editor(support, 'auto')).text('ledger:session'))
  assert.equal((await run('call ledger fail')).code, 1)
  assert.match((await run('call ledger echo')).stderr, /The schema: .*"required"/)
})

test('the command takes the id of a tool, as a search prints it', async () => {
  const run = (line) => cluster.command(line, { ROLLCALL_TOKEN: support, ROLLCALL_REGISTRY_URL: b.url })
  for (const service of ['ledger', 'payments/ledger', b.registry.catalog.find('ledger').value.id])
    assert.equal((await run(`call ${service}:echo -d {"text":"hi"}`)).stdout, 'hi', service)
  assert.match((await run('call ledger:ecko')).stderr, /did you mean "echo"/)
  assert.match((await run('call ledger:echo hi')).stderr, /entity_not_found: .* is a tool.* with --data/)
  const unknown = await run('call nothing:echo --json')
  assert.equal(unknown.code, 3)
  assert.match(unknown.stderr, /entity_not_found/)
})

test('R11: the log shows a call to its caller, its team and admins, without its arguments', async () => {
  const guest = await mint.support('--note guest')
  await (await editor(guest)).text('ledger:echo', { text: 'confidential' })
  const log = async (token, more = '') =>
    (await cluster.command(`audit log --calls --service ledger${more}`, { ROLLCALL_TOKEN: token })).stdout
  const line = /guest \(token \w+\) called payments\/ledger:echo, from 127.0.0.1 at b: ok after \d+ ms; instance: .*$/
  for (const token of [guest, payments, await cluster.mint('--scope admin')]) assert.match(await log(token), line)
  assert.equal((await log(guest)).split('\n').length, 1)
  assert.doesNotMatch(await log(support), /guest/)
  assert.match(await log(support), /:fail.*tool_error[\s\S]*:wait.*canceled/)
  assert.doesNotMatch(await log(payments, ' --json'), /confidential|modern/)
})
