/** A2A agents as tools (R14). The agents are built with the official SDK. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '@rollcall/client'
import { said, scriptedAgent, stored } from '../../../serving/test/support/scripted-agent.ts'
import { parseFileService } from '../../../watcher/src/sources/local-server.ts'
import { startAgent, taskOf } from './support/agent.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, mint, payments, support, listed, server, editor, editorOf, plainOf, watch, atEnd } = await company()
const [model, stranger] = [await editor(support), await editor(payments, 'legacy', a)]

/** The test decides when 25 s are over. */
const waits = new Set()
const { schedule } = systemClock
systemClock.schedule = (ms, done) => {
  if (ms !== 25_000) return schedule(ms, done)
  waits.add(done)
  return () => waits.delete(done)
}
const endWaits = () => {
  for (const done of [...waits]) done()
}

const offer = async (name, options, members = {}, count = 1) => {
  const agents = await Promise.all(Array.from({ length: count }, () => startAgent(options)))
  for (const { close } of agents) atEnd(close)
  const entries = agents.map(({ url }, at) => ({ name, id: `${at}`, url, callable: true, ...members }))
  const watcher = await watch(entries)
  await listed(name, count)
  const id = `${name}:${options?.skills?.length === 0 ? 'ask' : 'Translate a text'}`
  const isCallable = async () => (await model.use('describe_tool', { id })).structuredContent?.callable
  if (members.callable === undefined) await eventually(id, isCallable)
  const call = (values, how, who = model) => who.call(id, values, how)
  const text = async (...how) => (await call(...how)).content[0].text
  /** Returns the handle of a task that outlasts its first wait. */
  const begin = async (message) => {
    const result = await call({ message }, { onprogress: endWaits })
    assert.equal(taskOf(result).state, 'working')
    return taskOf(result).task
  }
  return { agent: agents[0], agents, watcher, entries, id, call, text, begin }
}

for (const [version, streaming] of [
  ['1.0', true],
  ['1.0', false],
  ['0.3', true],
])
  test(`R14: a task that outlasts two waits, asks back and ends, in A2A ${version} with streaming ${streaming}`, async () => {
    const { agent, call, begin } = await offer(`long-${version[0]}-${streaming}`, { version, streaming })
    const task = await begin('hold on?')
    const again = await call({ task }, { onprogress: endWaits })
    assert.deepEqual(taskOf(again), { task, state: 'working' })
    assert.match(again.content[0].text, new RegExp(`still running.*"${task}"`))
    const early = await call({ task, message: 'faster' })
    assert.match(early.content[0].text, /still running, so the message was not sent/)
    const question = await call({ task }, { onprogress: agent.release })
    assert.deepEqual([question.content[0].text, taskOf(question).state], ['Formal or informal?', 'input_required'])
    assert.equal(question.isError, undefined)
    const result = await call({ task, message: 'formal' })
    assert.deepEqual([result.content[0].text, taskOf(result).state], ['Bonjour (formal)', 'completed'])
    assert.deepEqual((await call({ task })).content, result.content, 'a lost result can be fetched again')
    const [first, second, third] = agent.ran
    assert.deepEqual([second.taskId, third], [first.taskId, undefined])
  })

test('R14: a task of an agent that is waited for outlasts a wait, asks back and ends', async () => {
  const { agent, call } = await offer('waited-for', { version: '0.3', streaming: false })
  const first = call({ message: 'hold on?' })
  await eventually('the message at the agent', async () => agent.ran.length > 0)
  endWaits()
  const { task, state } = taskOf(await first)
  assert.equal(state, 'working')
  agent.release()
  const question = await call({ task })
  assert.deepEqual([question.content[0].text, taskOf(question).state], ['Formal or informal?', 'input_required'])
  const result = await call({ task: taskOf(question).task, message: 'formal' })
  assert.deepEqual([result.content[0].text, taskOf(result).state], ['Bonjour (formal)', 'completed'])
  assert.deepEqual([agent.ran[1].taskId, agent.ran.length], [agent.ran[0].taskId, 2])
})

test('the command blames a mistyped skill, and not the name of its agent', async () => {
  await offer('speller')
  const { stderr } = await cluster.command('call speller:proofred hello', { ROLLCALL_TOKEN: support })
  assert.match(stderr, /entity_not_found: .*did you mean "proofread"/)
})

test('the command shows a warning that is only in the history of a task, and doctor finds a wrong path in a card', async (t) => {
  const task = stored('COMPLETED', { history: [said('Do not ship.')] }, 'Done')
  let path = '/rpc'
  const { address } = await scriptedAgent(t, (_, response) => {
    const supportedInterfaces = [{ url: `${address}/rpc`, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
    if (response.req.url.endsWith('/agent-card.json'))
      return response
        .setHeader('content-type', 'application/json')
        .end(JSON.stringify({ name: 'curt', skills: [], supportedInterfaces }))
    return response.req.url === path ? { task } : response.writeHead(404).end()
  })
  await watch([{ name: 'curt', url: address, protocol: 'a2a', callable: true }])
  await eventually(
    'the agent',
    async () => (await model.use('describe_tool', { id: 'curt:ask' })).structuredContent?.callable,
  )
  const command = (line) => cluster.command(line, { ROLLCALL_TOKEN: payments })
  const { stdout, stderr } = await command('call curt Go')
  assert.equal(stdout, 'Done')
  assert.match(stderr, /Do not ship\./)
  assert.match((await command('doctor curt')).stdout, /ok +address/)
  path = '/moved'
  assert.match((await command('call curt Go')).stderr, /HTTP 404\) for the path \/rpc.*rollcall doctor/)
  assert.match((await command('doctor curt')).stdout, /fail +address .*\/rpc.*HTTP 404/)
})

test('a card that requires an extension is an obstacle, unless a header of the owner names it', async () => {
  const extensions = [{ uri: 'urn:pay', required: true }, { uri: 'urn:trace' }]
  const agent = await startAgent({ more: { capabilities: { streaming: true, extensions } } })
  atEnd(agent.close)
  const entry = { url: agent.url, callable: true }
  const { problems } = await watch([
    { ...entry, name: 'demanding' },
    { ...entry, name: 'content', headers: { 'A2A-Extensions': 'urn:other, urn:pay' } },
  ])
  const described = async (name) => (await model.use('describe_tool', { id: `${name}:proofread` })).structuredContent
  await eventually('the agent with the header', async () => (await described('content'))?.callable)
  assert.equal(
    (await model.use('call_tool', { id: 'content:proofread', arguments: { message: 'Go' } })).isError,
    undefined,
  )
  const info = async () => (await cluster.command('info demanding', { ROLLCALL_TOKEN: payments })).stdout
  await eventually('the obstacle', async () => /requires an extension.*A2A-Extensions/s.test(await info()))
  assert.notEqual((await described('demanding'))?.callable, true)
  assert.deepEqual(problems.filter((one) => /urn:/.test(one)).length, 1)
  assert.match(problems.join(), /requires the extension "urn:pay"/)
})

test('a skill is found, and returns text, data and files, with its status as progress', async () => {
  const { agent, call, text } = await offer('translator', {}, { headers: { 'x-key': 'secret of the owner' } })
  const found = await model.use('find_tools', { query: 'correct spelling', service: 'translator' })
  const [best] = JSON.parse(found.content[0].text).tools
  assert.deepEqual([best.id, best.callable], ['payments/translator:proofread', true])
  assert.equal(best.signature, 'proofread(message?: string, data?: object, task?: string, cancel?: boolean)')
  const progress = []
  const result = await call(
    { message: 'files', data: { to: 'fr' } },
    { onprogress: (one) => progress.push(one.message) },
  )
  assert.deepEqual(progress, ['reading', 'writing'])
  assert.deepEqual(agent.ran[0].parts, [{ text: 'files' }, { data: { to: 'fr' } }])
  assert.equal(agent.headers[0]['x-key'], 'secret of the owner')
  assert.deepEqual(result.content.slice(0, -1), [
    { type: 'text', text: 'Bonjour (files)' },
    { type: 'text', text: '{"words":2}' },
    { type: 'image', data: 'iVBORw0KGgo=', mimeType: 'image/png' },
    { type: 'resource', resource: { uri: 'attachment:///gr%C3%B6%C3%9Fe%201.csv', mimeType: 'text/csv', text: 'a,b' } },
    { type: 'resource', resource: { uri: 'attachment:///letter.pdf', mimeType: 'application/pdf', blob: 'AAH/' } },
    { type: 'resource_link', uri: 'https://files.example/big.zip', name: 'big.zip', mimeType: 'application/zip' },
  ])
  for (const [message, state] of Object.entries({ fail: 'failed', reject: 'rejected' })) {
    const failed = await call({ message })
    assert.deepEqual([failed.isError, failed.content[0].text, taskOf(failed).state], [true, 'I know no Klingon', state])
  }
  await call({ task: taskOf(result).task, message: 'and this' })
  const [first, next] = [agent.ran[0], agent.ran.at(-1)]
  assert.deepEqual([next.contextId, next.referenceTaskIds], [first.contextId, [first.taskId]])
  assert.notEqual(next.taskId, first.taskId)
  for (const values of [{}, { message: 7 }, { text: 'hi' }, { message: 'hi', data: [1] }, { cancel: true }])
    assert.match(await text(values), /^validation_failed: invalid arguments, so nothing was sent/)
  assert.equal(agent.ran.length, 4)
})

test('an agent without skills has one tool, and its late answer is kept although it names no task', async () => {
  const { agent, call, text } = await offer('chat', { skills: [] })
  assert.equal(await text({ message: 'chat' }), 'Salut')
  const first = call({ message: 'ponder' })
  await eventually('the message', () => agent.ran.length === 2)
  endWaits()
  const { task, state } = taskOf(await first)
  assert.equal(state, 'working')
  agent.release()
  for (const _ of [1, 2]) assert.equal(await text({ task }), 'Salut')
  await call({ task, message: 'chat on' })
  assert.deepEqual([agent.ran.length, agent.ran[2].contextId], [3, agent.ran[1].contextId])
})

test('a message does not answer a question that its caller has not seen', async () => {
  const { agent, call, begin } = await offer('unseen')
  const task = await begin('hold on?')
  agent.release()
  const { content, isError } = await eventually('the question', async () => {
    const result = await call({ task, message: 'yes' })
    return result._meta && result
  })
  assert.deepEqual([content[0].text, isError, agent.ran.length], ['Formal or informal?', true, 1])
  assert.match(content[1].text, /Your message was not sent/)
  assert.equal((await call({ task, message: 'formal' })).content[0].text, 'Bonjour (formal)')
})

test('a caller cancels a task, and one who leaves before it has the handle does too', async () => {
  const { agent, call, begin } = await offer('canceled')
  const task = await begin('hold')
  const leave = (values) => {
    const leaving = new AbortController()
    return assert.rejects(call(values, { signal: leaving.signal, onprogress: () => leaving.abort() }))
  }
  await leave({ task })
  await leave({ message: 'hold' })
  await eventually('the cancellation', () => agent.canceled.length > 0)
  assert.deepEqual(agent.canceled, [agent.ran[1].taskId])
  const result = await call({ task, cancel: true })
  assert.deepEqual(
    [taskOf(result).state, result.isError, agent.canceled[1]],
    ['canceled', undefined, agent.ran[0].taskId],
  )
})

test('R14: the handle of another caller is as useless as a mistyped one, also for a shared agent', async () => {
  const { agent, call, text, watcher } = await offer('secret', {}, { shared: true })
  const { task } = taskOf(await call({ message: 'which?' }))
  const requests = agent.headers.length
  const mistyped = await text({ task: task.replace(/.{8}$/, '00000000') }, {}, stranger)
  assert.match(mistyped, /^task_lost: no task of yours/)
  for (const more of [{}, { message: 'informal' }, { cancel: true }]) {
    assert.equal(await text({ task, ...more }, {}, stranger), mistyped)
    const { result } = await plainOf('secret', payments).ask('tools/call', {
      name: 'translate',
      arguments: { task, ...more },
    })
    assert.deepEqual(result, { content: [{ type: 'text', text: mistyped }], isError: true })
  }
  assert.equal(agent.headers.length, requests)
  assert.equal(await text({ task, message: 'formal' }), 'Bonjour (formal)')
  assert.match(watcher.problems.join(), /shared, resources and roots have no effect/)
})

test('R14: a handle leads to its instance, and a lost task is not started again', async () => {
  const { agents, call, text, watcher, entries } = await offer('pair', {}, {}, 2)
  const ask = async () => taskOf(await call({ message: 'which?' })).task
  await ask()
  const usual = agents.findIndex(({ ran }) => ran.length > 0)
  const [first, second] = [agents[usual], agents[1 - usual]]
  watcher.want([{ ...entries[usual], callable: false }, entries[1 - usual]])
  await eventually('the other instance', ask)
  const [one, two, three, four] = [await ask(), await ask(), await ask(), await ask()]
  watcher.want(entries)
  await eventually('the usual instance', async () => (await ask()) && first.ran.length > 1)
  assert.equal(await text({ task: one, message: 'formal' }), 'Bonjour (formal)')
  const own = await plainOf('pair').ask('tools/call', { name: 'translate', arguments: { task: two, message: 'short' } })
  assert.equal(own.result.content[0].text, 'Bonjour (short)')
  const counts = agents.map(({ ran }) => ran.length)
  second.forget()
  assert.match(await text({ task: three, message: 'formal' }), /^task_lost: .*no longer knows it.*not started again/)
  second.close()
  for (const more of [{}, { message: 'formal' }])
    assert.match(await text({ task: four, ...more }), /^agent_offline: the instance that has the task does not answer/)
  watcher.want([entries[usual]])
  await listed('pair', 1)
  assert.match(await text({ task: four }), /^(?:agent_offline|task_lost): .*the instance that ha/)
  assert.deepEqual(
    agents.map(({ ran }) => ran.length),
    counts,
  )
  first.close()
  assert.match(await text({ message: 'hello' }), /^agent_offline: .*last heartbeat was at 2.*was not sent/)
})

test('a task goes on at an edge node, and stays with the one of two watchers that began it', async () => {
  const { agent, entries, call, text } = await offer('observed')
  const ask = async (who) => taskOf(await call({ message: 'which?' }, undefined, who)).task
  const before = await ask()
  await watch(entries, { key: `${cluster.folder}/second.json` })
  const edge = await cluster.start('edge', ['node.mode=edge', 'access.read=token'])
  const far = await eventually('the edge', () => editor(support, undefined, edge))
  // A caller stays with one watcher, so it takes several callers to meet both.
  const holderOf = (task) => task.slice(0, 'task_'.length + 12)
  const [other, task] = await eventually('a task at the second watcher', async () => {
    const who = await editor(await mint.support())
    const its = await ask(who)
    return holderOf(its) !== holderOf(before) && [who, its]
  })
  const begun = agent.ran.length
  assert.equal(await text({ task, message: 'one' }, undefined, other), 'Bonjour (one)')
  await eventually('the agent at the edge', () => ask(far))
  assert.equal(await text({ task: before, message: 'two' }, undefined, far), 'Bonjour (two)')
  assert.equal(agent.ran.length, begun + 3)
  await far.client.close()
  await cluster.stop(edge)
})

for (const mode of ['legacy', 'auto'])
  test(`an editor uses an agent at its own address, with the greeting ${mode}`, async () => {
    const { agent } = await offer(`own-${mode}`)
    const { client, use } = await editorOf(`own-${mode}`, { mode })
    const { tools } = await client.listTools()
    assert.deepEqual(
      tools.map(({ name, title, description }) => [name, title, description]),
      [
        ['translate', 'Translate a text', 'Translates into French.'],
        ['proofread', 'proofread', 'Corrects spelling.\nExample: Check my letter'],
      ],
    )
    const progress = []
    const { task } = taskOf(
      await use('translate', { message: 'which?' }, { onprogress: (one) => progress.push(one.message) }),
    )
    assert.deepEqual(progress, ['reading'])
    assert.equal(await model.text(`own-${mode}:proofread`, { task, message: 'formal' }), 'Bonjour (formal)')
    const leaving = new AbortController()
    await assert.rejects(
      use('translate', { message: 'hold' }, { signal: leaving.signal, onprogress: () => leaving.abort() }),
    )
    await eventually('the cancellation', () => agent.canceled.length === 1)
    await assert.rejects(use('summarize', { message: 'hi' }), /no skill "summarize"/)
  })

test('callable counts for an agent only if it is its own, and names no skills', async () => {
  const agent = await startAgent()
  atEnd(agent.close)
  const inFile = (own) => parseFileService({ callable: true, ...own }, own, { folder: '.', environment: {} })
  const targets = [
    inFile({ name: 'by-default', url: agent.url }),
    inFile({ name: 'declared', url: agent.url, protocol: 'a2a' }),
    inFile({ name: 'some-skills', url: agent.url, callable: ['proofread'] }),
    inFile({ name: 'mcp-by-default', url: (await server()).url }),
  ]
  const { problems } = await watch([], { sources: [{ name: 'file', follow: async ({ want }) => want(targets) }] })
  await eventually('the MCP server', async () => (await model.text('mcp-by-default:echo', { text: 'hi' })) === 'hi')
  for (const name of ['by-default', 'declared', 'some-skills']) {
    await listed(name)
    assert.match(await model.text(`${name}:proofread`, { message: 'hi' }), /not made it callable/)
    assert.match((await plainOf(name).ask('tools/list')).error.message, /not made it callable/)
  }
  assert.deepEqual(agent.ran, [])
  assert.equal(problems.filter((one) => /defaults do not count/.test(one)).length, 2)
  assert.match(problems.join(), /A2A cannot restrict a message to one skill/)
})

test('an agent that streams without end or returns 100 MB fails only its own call', async () => {
  for (const streaming of [true, false]) {
    const { text } = await offer(`excess-${streaming}`, { streaming })
    const [flood, huge, usual] = await Promise.all(['flood', 'huge', 'hello'].map((message) => text({ message })))
    for (const answer of [flood, huge]) assert.match(answer, /^payload_too_large/)
    assert.equal(usual, 'Bonjour (hello)')
  }
})

test("a Zynd agent's schema is in its instructions, so that its tools stay as they were approved", async () => {
  const inputSchema = { title: 'Greeting', properties: { dialect: { type: 'string' } } }
  const [plain, typed] = [await offer('untyped'), await offer('typed', { more: { 'x-zynd': { inputSchema } } })]
  const described = async ({ id }) => (await model.use('describe_tool', { id })).structuredContent
  assert.deepEqual((await described(typed)).tool, (await described(plain)).tool)
  assert.match((await described(typed)).instructions, /^Translates texts\..*"dialect"/s)
  assert.equal((await editorOf('typed')).client.getInstructions(), (await described(typed)).instructions)
})
