/** The search for single tools at `/mcp`, the API and the command. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { atDesk } from '../../../../command/cli/test/command.ts'
import { company, eventually } from './support/company.ts'

const { b, payments, support, listed, server, editor, watch } = await company()
const [one, other] = [await server(), await server()]
const lasting = [
  { name: 'invoices', id: 'one', url: one.url, callable: true },
  { name: 'invoices', id: 'other', url: other.url },
  { name: 'narrow', url: one.url, callable: ['picture'], allow: ['payments'] },
]
const watcher = await watch([...lasting, { name: 'closed', url: one.url }])
await Promise.all([listed('invoices', 2), listed('narrow'), listed('closed')])
const [model, owner] = [await editor(support), await editor(payments)]
const find = async (input, who = model) => JSON.parse((await who.use('find_tools', input)).content[0].text)
const offers = async (input, who) => (await find(input, who)).tools.map(({ id, callable }) => `${id} ${callable}`)
await eventually('the index', async () => (await find({ query: 'echo' })).complete === undefined)

test('find_tools answers once, with the id, signature and summary of a tool', async () => {
  const { content, structuredContent } = await model.use('find_tools', { query: 'echo', limit: 1 })
  assert.deepEqual([content.length, structuredContent], [1, undefined])
  const tool = { id: 'payments/invoices:echo', signature: 'echo(text: string)', summary: 'Repeats a text.' }
  assert.deepEqual(JSON.parse(content[0].text), { tools: [{ ...tool, callable: true, read_only: true }] })
})

test('R8: replicas count once, and tools that this caller can call come first among equals', async () => {
  const [first, ...others] = await offers({ query: 'picture', limit: 3 })
  assert.deepEqual(
    [first, ...others.sort()],
    ['payments/invoices:picture true', 'payments/closed:picture false', 'payments/narrow:picture false'],
  )
  assert.deepEqual((await offers({ query: 'picture', limit: 2 }, owner)).sort(), [
    'payments/invoices:picture true',
    'payments/narrow:picture true',
  ])
  assert.deepEqual(await offers({ query: 'closed picture', limit: 1 }), ['payments/closed:picture false'])
})

test('an empty query lists the tools of a service, and an unknown service is an error', async () => {
  const { tools, note, weak } = await find({ service: 'narrow' }, owner)
  assert.deepEqual([tools.length, tools[0].id, weak], [5, 'payments/narrow:picture', undefined])
  assert.match(note, /more tools/)
  assert.match((await model.use('find_tools', { service: 'none' })).content[0].text, /^service_not_found/)
})

test('the command shows what find_tools returns, and refuses the filters of entities', () =>
  atDesk(async (desk) => {
    const run = (...words) => desk.call(['search', '--tools', ...words, '--registry', b.url, '--token', support])
    assert.match((await run('echo')).stdout, /^payments\/invoices:echo +callable, read-only\n +echo\(text: string\)/)
    assert.deepEqual(JSON.parse((await run('--service', 'closed', '--json')).stdout), await find({ service: 'closed' }))
    assert.match(
      (await run('closed', 'echo')).stderr,
      /closed:echo .*has not made it callable\n`rollcall info payments\/closed` shows who owns/,
    )
    assert.match((await run('sharpen cheap ice skates')).stderr, /No tool/)
    assert.match((await run('--tag', 'eu')).stderr, /cannot be used with/)
    const mistyped = await desk.call(['search', '--tool', 'repeat', '--registry', b.url, '--token', support])
    assert.match(mistyped.stderr, /--tools searches tools by words/)
  }))

test('get_agent finds a name that a search showed, with its tools', async () => {
  const [{ name }] = (await model.use('search_agents', { query: 'invoices' })).structuredContent.agents
  const { service, tools } = (await model.use('get_agent', { id: name })).structuredContent
  assert.equal(service, 'payments/invoices')
  assert.deepEqual(
    tools?.find((tool) => tool.name === 'echo'),
    { name: 'echo', summary: 'Repeats a text.' },
  )
})

test('the tools of a service that has stopped are not found', async () => {
  watcher.want(lasting)
  await eventually('the stop', async () => !(await offers({ query: 'closed echo' })).join().includes('closed'))
})
