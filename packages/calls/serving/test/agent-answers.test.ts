/** The ways in which agents answer. A name such as a2a-js#714 is a public report of that situation in another product. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import {
  appended,
  artifact,
  BEGUN,
  DONE,
  made,
  rpc,
  STREAM,
  said,
  scriptedAgent,
  sse,
  status,
  stored,
} from './support/scripted-agent.ts'

const working = (...texts) => texts.map((text) => status('WORKING', text))
const FROM_USER = { ...said('Go'), role: 'ROLE_USER' }
const UNKNOWN = { error: { code: -32001, message: 'Task not found' } }
const CONFIRM = { data: { id: 'call-1', name: 'adk_request_confirmation' }, metadata: { adk_type: 'function_call' } }
const LONG = 'x'.repeat(200_000)
const DEEP = JSON.parse(`${'{"a":'.repeat(100)}1${'}'.repeat(100)}`)

/** The answer to the message, the texts that the caller must get, and more about the agent or the result. */
const CASES = {
  'statuses without a final text (agent-framework#4783)': [
    [BEGUN, ...working('Do ', 'not ', 'ship ', 'today', '.'), DONE],
    ['Do not ship today.'],
  ],
  'statuses that are separate': [
    [BEGUN, ...working('Invoices: 12', '3 are overdue'), DONE],
    ['Invoices: 12', '3 are overdue'],
  ],
  'statuses that each repeat all before': [
    [BEGUN, ...working('Do', 'Do ', 'Do not', 'Do not ship'), DONE],
    ['Do not ship'],
  ],
  'tokens that split words, or come twice': [
    [BEGUN, ...working('Thinking…', 'It', ' is', ' very', ' very', ' over', 'due', ':', ' 1', '0', '0'), DONE],
    ['Thinking…', 'It is very very overdue: 100'],
  ],
  'a status that only begins like the one before': [
    [BEGUN, ...working('Deleted user 1', 'Deleted user 12', 'Deleted user 123'), DONE],
    ['Deleted user 1', 'Deleted user 12', 'Deleted user 123'],
  ],
  'stored parts that are whole words': [
    [{ task: stored('COMPLETED', { artifacts: [artifact('a', 'Status: ', 'paid', 'overdue')] }) }],
    ['Status: paid', 'overdue'],
  ],
  'two equal parts of one status': [
    [BEGUN, status('WORKING', 'Paid 5', 'Paid 5'), DONE],
    ['Paid 5', 'Paid 5'],
  ],
  'a text without spaces that grows': [
    [BEGUN, ...working('今', '今日', '今日は', '今日は雨', '今日は雨'), DONE],
    ['今日は雨'],
  ],
  'messages, and then all of them in one': [
    ['Do ', 'not.', 'Do not.'].map((text) => ({ message: said(text) })),
    ['Do not.'],
  ],
  'stored numbers, and stored pieces of JSON': [
    [
      {
        task: stored('COMPLETED', {
          artifacts: [artifact('a', 'Invoices: ', '12', '3'), artifact('b', '{"su', 'm":12', '50}')],
        }),
      },
    ],
    ['Invoices: 12', '3', '{"sum":1250}'],
  ],
  'a task that fails after its last message': [
    [BEGUN, { message: said('On it') }],
    ['No credit'],
    { state: 'failed', task: stored('FAILED', {}, 'No credit') },
  ],
  'a failure with the id of a message': [
    [{ ...status('ERROR', 'No credit').statusUpdate, messageId: 'm' }],
    ['No credit'],
    { state: 'failed' },
  ],
  'a store that has only the last chunk': [
    [BEGUN, appended('a', 'Do not ship '), appended('a', 'today.'), appended('b', 'Never ')],
    ['Do not ship today.', 'mind.'],
    { note: /Never/, task: stored('COMPLETED', { artifacts: [artifact('a', 'today.'), artifact('b', 'mind.')] }) },
  ],
  'a history with a gap': [
    [BEGUN, ...working('Step one', 'Step two')],
    ['Step one', 'Step two', 'Step three'],
    { task: stored('COMPLETED', { history: [said('Step one'), said('Step three')] }) },
  ],
  'nothing but the result of a tool': [
    [BEGUN, ...working({ data: { tool_results: [3] } }), DONE],
    ['{"tool_results":[3]}'],
  ],
  'a warning in a status, and a bland end': [
    [BEGUN, ...working('Do not ship.'), status('COMPLETED', 'Done')],
    ['Done'],
    { note: /said:\nDo not ship\.$/ },
  ],
  'a file in a status': [
    [BEGUN, status('WORKING', { url: 'https://files.example/a', filename: 'a.csv' }), made('a', 'See it'), DONE],
    ['See it', 'a.csv'],
  ],
  'two parts of one artifact': [
    [BEGUN, made('a', 'Invoices: 12', '3 are overdue'), DONE],
    ['Invoices: 12', '3 are overdue'],
  ],
  'two parts of one stored artifact': [
    { task: stored('COMPLETED', { artifacts: [artifact('a', 'Invoices: 12', '3 are overdue')] }) },
    ['Invoices: 12', '3 are overdue'],
    { streaming: false },
  ],
  'artifacts without ids': [
    [BEGUN, made('', 'one'), made('', 'two'), DONE],
    ['one', 'two'],
  ],
  'a thought (adk-python#4242)': [
    [BEGUN, made('a', { text: 'Maybe it is ', metadata: { adk_thought: true } }, '42'), DONE],
    ['42'],
  ],
  'several messages': [[{ message: said('Do ') }, { message: said('not ship.') }], ['Do not ship.']],
  'a message before the work': [[BEGUN, { message: said('On it') }, made('a', '42'), DONE], ['42'], { note: /On it/ }],
  'a part and an event of unknown kinds': [
    [BEGUN, { kind: 'vote', up: 1 }, made('a', { kind: 'chart', bars: 2 }), DONE],
    ['{"kind":"chart","bars":2}'],
    { note: /"vote"/ },
  ],
  'an answer that is not A2A': [
    { output: '42' },
    ['The answer is incomplete, or is not A2A: its answer ended without a result.'],
    { state: 'failed', note: /"42"/ },
  ],
  'an error after half an answer': [
    [BEGUN, made('a', 'Half'), { error: { code: -32603, message: 'Out of credit' } }],
    ['Half', 'Out of credit (code -32603)'],
    { state: 'failed' },
  ],
  'the British spelling of a state': [[BEGUN, status('CANCELLED')], [], { state: 'canceled' }],
  'deeply nested data, and no stream after all': [{ message: said({ data: DEEP }) }, [JSON.stringify(DEEP)]],
  'a last event without its empty line': [[BEGUN, sse(status('COMPLETED', 'Hi')).trim()], ['Hi']],
  "LangGraph's stored task": [
    [BEGUN],
    ['Hello world'],
    {
      task: stored(
        'COMPLETED',
        { history: [said('Old'), FROM_USER, said('Hello world')] },
        'Task completed successfully',
      ),
    },
  ],
  'a stream that ends early (adk-python#6585)': [
    [BEGUN, ...working('Do ')],
    ['Do not ship.'],
    { task: stored('COMPLETED', { history: [FROM_USER, said('Do '), said('not '), said('ship.')] }) },
  ],
  'chunks within words (crewAI#7473)': [[BEGUN, made('a', 'Hel'), appended('a', 'lo'), DONE], ['Hello']],
  'stored chunks within words (crewAI#7473)': [
    [BEGUN],
    ['Hello, it is overdue by far'],
    { task: stored('COMPLETED', { artifacts: [artifact('a', ...'Hel|lo,| it| is| over|due| by| far'.split('|'))] }) },
  ],
  'half an answer and a question (harness-sdk#3923)': [
    [BEGUN, made('a', 'Draft'), status('INPUT_REQUIRED', 'Send it?')],
    ['Draft', 'Send it?'],
    { state: 'input_required' },
  ],
  'lines that end with CR (a2a-js#714)': [[sse(BEGUN, status('COMPLETED', 'Hi')).replaceAll('\n', '\r')], ['Hi']],
  'one text in the artifact and the status (cap-js/agents#86)': [
    [BEGUN, made('a', 'Hi\n'), status('COMPLETED', 'Hi')],
    ['Hi\n'],
  ],
  'a bare rejection (langchain4j#5471)': [[BEGUN, status('REJECTED')], [], { state: 'rejected' }],
  'a card with nulls (a2a-tck#195)': [
    { kind: 'message', ...said('Hi') },
    ['Hi'],
    {
      card: {
        url: '/',
        capabilities: { streaming: null, extensions: null },
        additionalInterfaces: null,
        preferredTransport: null,
      },
    },
  ],
  'a message without kind and id (a2a-dotnet#396)': [
    [
      {
        kind: 'task',
        id: 'one',
        status: { state: 'completed', message: { role: 'agent', parts: [{ kind: 'text', text: 'Hi' }] } },
      },
    ],
    ['Hi'],
    { version: '0.3' },
  ],
  'chunks that each have a new id (a2a-python#1038)': [
    [BEGUN, appended('a', 'Do '), appended('b', 'not'), { task: stored('COMPLETED') }],
    ['Do ', 'not'],
  ],
  'comments between events (a2a-python#540)': [
    [': ping\n\n', BEGUN, 'event: ping\ndata: now\n\n', ...working('Hi'), DONE],
    ['Hi'],
  ],
  'a reason as data (salesagent#2195)': [
    [BEGUN, made('a', { data: { error: 'budget' } }), status('FAILED')],
    ['{"error":"budget"}'],
    { state: 'failed' },
  ],
  'progress and two artifacts (agents-at-scale-ark#3008)': [
    [BEGUN, ...working('reading'), made('a', 'one'), made('b', 'two'), DONE],
    ['one', 'two'],
  ],
  'a message without parts (adk-python#3777)': [
    [{ task: stored('SUBMITTED', { status: { state: 1, message: said() } }) }, ...working('Hi'), DONE],
    ['Hi'],
  ],
  'a long line (a2a-java#1123)': [[BEGUN, made('a', LONG), DONE], [LONG]],
  'an event in several lines (a2a-samples#358)': [
    [`event: message\ndata: ${rpc(status('COMPLETED', 'Hi')).replaceAll(',', ',\ndata: ')}\n\n`],
    ['Hi'],
  ],
  'a wish to authorize, in a task that is not stored (shadi#279)': [
    [status('AUTH_REQUIRED', 'Log in')],
    ['Log in'],
    { state: 'auth_required' },
  ],
  'a draft that is replaced (KiroCrew#10171)': [
    [BEGUN, appended('a', 'dra'), appended('a', 'ft'), made('a', 'final'), DONE],
    ['final'],
  ],
  'a task that must be polled (adcp-client#963, agentstack#1877)': [
    BEGUN,
    ['Hi'],
    { streaming: false, task: stored('COMPLETED', {}, 'Hi') },
  ],
  'one confirmation twice (adk-python#7247)': [
    [BEGUN, status('WORKING', CONFIRM), status('INPUT_REQUIRED', CONFIRM)],
    [JSON.stringify(CONFIRM.data)],
    { state: 'input_required', note: /"message"\.$/ },
  ],
  'an empty last chunk (harness-sdk#1675)': [[BEGUN, appended('a', 'Hi'), made('a'), DONE], ['Hi']],
  'files of A2A 0.3 (adk-python#6184)': [
    [
      BEGUN,
      made(
        'a',
        { file: { bytes: 'AAE=', name: 'a.bin' } },
        { file: { uri: 'https://files.example/b', name: 'b.pdf' } },
      ),
      DONE,
    ],
    ['attachment:///a.bin', 'b.pdf'],
  ],
  'A2A 0.3 over HTTP+JSON': [
    [
      `data: ${JSON.stringify({ message: { messageId: 'm', role: 'ROLE_AGENT', content: [{ text: 'Hi' }, { data: { data: { n: 1 } } }] } })}\n\n`,
    ],
    ['Hi', '{"n":1}'],
    { version: '0.3', binding: 'HTTP+JSON' },
  ],
}

for (const [name, [answer, texts, { state = 'completed', note, task = UNKNOWN, ...options } = {}]] of Object.entries(
  CASES,
))
  test(`R14a: the caller gets what the agent has said: ${name}`, async (t) => {
    const { call } = await scriptedAgent(
      t,
      ({ method, params }) =>
        method === 'GetTask' ? { ...task, history: task.history?.slice(-(params.historyLength ?? 0)) } : answer,
      options,
    )
    const result = await call({ message: 'Go' })
    assert.deepEqual(
      [result.texts, result.state, result.isError],
      [texts, state, /failed|rejected|canceled/.test(state)],
    )
    if (note) assert.match(result.note, note)
  })

test('an error in place of a stream has its reason (a2a-rs#134), and so has the page of a proxy', async (t) => {
  const answers = [
    () => ({ error: { code: -32602, message: 'No such skill' } }),
    (response) => response.writeHead(502).end('Bad gateway'),
  ]
  const { call } = await scriptedAgent(t, (_, response) => answers.shift()(response))
  for (const reason of [/No such skill/, /Bad gateway \(HTTP 502\)/])
    await assert.rejects(call({ message: 'Go' }), ({ failure }) => reason.test(failure.message))
})

test('a message follows a redirect within its origin (trpc-a2a-go#46)', async (t) => {
  const { call } = await scriptedAgent(t, (_, response) =>
    response.req.url === '/' ? response.writeHead(307, { location: '/rpc' }).end() : [status('COMPLETED', 'Hi')],
  )
  assert.deepEqual((await call({ message: 'Go' })).texts, ['Hi'])
})

for (const [name, task] of Object.entries({
  'has another time and id at each reading': () => stored('INPUT_REQUIRED', {}, 'Which?'),
  'cannot be read': () => ({ error: { code: -32601, message: 'Method not found' } }),
  'lags behind the stream (A2A#373)': () => stored('WORKING'),
}))
  test(`a question in a stream that stays open (a2a-java#975) can be answered if its stored task ${name}`, async (t) => {
    const { call } = await scriptedAgent(t, ({ method, params }, response) => {
      if (method === 'GetTask') return task()
      return params.message.taskId === 'one'
        ? [status('COMPLETED', 'Sent')]
        : response.writeHead(200, STREAM).write(sse(BEGUN, status('INPUT_REQUIRED', 'Which?')))
    })
    const question = await call({ message: 'Go' })
    assert.deepEqual((await call({ task: question.task, message: 'That' })).texts, ['Sent'])
  })

test('yes is not sent if the same question is now about something else', async (t) => {
  const asking = (plan) => stored('INPUT_REQUIRED', { artifacts: [artifact('a', plan)] }, 'Approve?')
  const { call } = await scriptedAgent(t, ({ params: { message } }) =>
    message ? [{ task: asking('Delete one') }] : asking('Delete all'),
  )
  const { texts, note } = await call({ task: (await call({ message: 'Go' })).task, message: 'yes' })
  assert.deepEqual(texts, ['Delete all', 'Approve?'])
  assert.match(note, /was not sent/)
})

test('an answer that is repeated goes neither into the running task nor to its next question', async (t) => {
  const sent = []
  let task = stored('INPUT_REQUIRED', {}, 'Approve?')
  const answer = ({ params: { message } }) => {
    if (message?.taskId) {
      sent.push(message.parts[0].text)
      task = stored('WORKING', {}, 'Deleting')
    }
    return message ? { task } : task
  }
  const { call, endWaits } = await scriptedAgent(t, answer, { streaming: false })
  const yes = { task: (await call({ message: 'Go' })).task, message: 'yes' }
  assert.equal((await call(yes, endWaits)).state, 'working')
  await assert.rejects(call(yes, endWaits), ({ failure }) => /still running/.test(failure.message))
  task = stored('INPUT_REQUIRED', {}, 'Approve?')
  assert.match((await call(yes, endWaits)).note, /was not sent/)
  assert.deepEqual(sent, ['yes'])
})

test('a question can be answered again if the agent has not taken the first answer', async (t) => {
  const asking = stored('INPUT_REQUIRED', {}, 'Which?')
  const answers = [[{ task: asking }], { error: { code: -32602, message: 'Too vague' } }, [status('COMPLETED', 'Sent')]]
  const { call } = await scriptedAgent(t, ({ params: { message } }) => (message ? answers.shift() : asking))
  const { task } = await call({ message: 'Go' })
  await assert.rejects(call({ task, message: 'Any' }))
  assert.deepEqual((await call({ task, message: 'That' })).texts, ['Sent'])
})

test('a stream that breaks is a whole answer only after a single message, as A2A defines it', async (t) => {
  const { call } = await scriptedAgent(t, ({ params: { message } }, response) => {
    const events = message.parts[0].text.split('|').map((text) => ({ message: said(text) }))
    response.writeHead(200, STREAM).write(sse(...events), () => response.socket.end())
  })
  const [single, several] = [await call({ message: 'Ship it.' }), await call({ message: 'Ship |it ' })]
  assert.deepEqual([single.texts, single.state], [['Ship it.'], 'completed'])
  assert.deepEqual([several.state, several.isError], ['failed', true])
  assert.match(several.note, /Ship it/)
})

test('a plain message after an answer arrives, although its stream stays open and the old question is stored', async (t) => {
  const [asking, now] = [stored('INPUT_REQUIRED', {}, 'Which?'), performance.now.bind(performance)]
  const { call } = await scriptedAgent(t, ({ params: { message } }, response) => {
    if (!message?.taskId) return message ? [{ task: asking }] : asking
    t.mock.method(performance, 'now', () => 100 * now())
    return response.writeHead(200, STREAM).write(sse({ message: said('Sent') }))
  })
  assert.deepEqual((await call({ task: (await call({ message: 'Go' })).task, message: 'That' })).texts, ['Sent'])
})

test('a task can be canceled after an error in its stream', async (t) => {
  const { call } = await scriptedAgent(t, ({ method }) =>
    method === 'CancelTask' ? stored('CANCELED') : [BEGUN, { error: { code: -32603, message: 'Timeout' } }],
  )
  assert.equal((await call({ task: (await call({ message: 'Go' })).task, cancel: true })).state, 'canceled')
})

test('a question of Strands gets both the text and the data of its answer', async (t) => {
  const asking = stored('INPUT_REQUIRED', {}, { data: { interrupts: [{ interruptId: 'i' }] } })
  const { call } = await scriptedAgent(t, ({ params: { message } }) =>
    message ? [message.taskId ? status('COMPLETED', ...message.parts) : { task: asking }] : asking,
  )
  const { texts } = await call({ task: (await call({ message: 'Go' })).task, message: 'Only staging', data: { n: 1 } })
  assert.deepEqual(JSON.parse(texts[0]).interruptResponse.response, { n: 1, message: 'Only staging' })
})

test('an answer may lead to a task with another id (a2a-rust#66)', async (t) => {
  const tasks = { one: stored('INPUT_REQUIRED', {}, 'Which?'), two: stored('COMPLETED', { id: 'two' }, 'Sent') }
  const { call } = await scriptedAgent(
    t,
    ({ params: { id, message } }) =>
      tasks[id] ?? [{ task: message.taskId ? stored('WORKING', { id: 'two' }) : tasks.one }],
  )
  assert.deepEqual((await call({ task: (await call({ message: 'Go' })).task, message: 'That' })).texts, ['Sent'])
})

test('a confirmation of ADK takes yes, no or its own form, and nothing is guessed', async (t) => {
  const [asking, sent] = [stored('INPUT_REQUIRED', {}, CONFIRM), []]
  const { call } = await scriptedAgent(t, ({ params: { message } }) => {
    if (message?.taskId) sent.push(...message.parts)
    return message ? [message.taskId ? DONE : { task: asking }] : asking
  })
  const answer = async (values) => call({ task: (await call({ message: 'Go' })).task, ...values })
  for (const values of [
    { message: 'Yes.' },
    { message: 'no' },
    { data: { ...CONFIRM.data, response: { confirmed: true } } },
  ])
    await answer(values)
  await assert.rejects(answer({ message: 'yes, but not today' }), ({ failure }) =>
    /answer "yes" or "no"/.test(failure.message),
  )
  assert.deepEqual(
    sent,
    [true, false, true].map((confirmed) => ({
      data: { ...CONFIRM.data, response: { confirmed } },
      metadata: { adk_type: 'function_response' },
    })),
  )
})

const withOpenStreams = async (t, task) => {
  const streams = []
  const { call, endWaits } = await scriptedAgent(t, ({ method }, response) => {
    if (method === 'GetTask') return task
    streams.push({ response, closed: once(response, 'close') })
    return response.writeHead(200, STREAM).write(sse(BEGUN, ...working('reading')))
  })
  return { call, streams, begin: async () => (await call({ message: 'Go' }, endWaits)).task }
}

test('a question that only the stream has, and that comes while nobody waits, reaches the next calls', async (t) => {
  const { call, streams, begin } = await withOpenStreams(t, stored('INPUT_REQUIRED'))
  const task = await begin()
  streams[0].response.write(sse(made('a', 'Ship it?'), status('INPUT_REQUIRED')))
  await streams[0].closed
  for (const _ of [1, 2]) assert.deepEqual((await call({ task })).texts, ['Ship it?'])
})

test('only 200 small streams stay open while nobody waits, and the other tasks are read from their agent', async (t) => {
  const { call, streams, begin } = await withOpenStreams(t, stored('COMPLETED', {}, 'Stored'))
  const tasks = []
  while (tasks.length <= 200) tasks.push(await begin())
  streams[1].response.write(sse(made('a', LONG.repeat(3))))
  await Promise.all([streams[0].closed, streams[1].closed])
  streams[2].response.end(sse(status('COMPLETED', 'Streamed')))
  for (const [at, text] of ['Stored', 'Stored', 'Streamed'].entries())
    assert.deepEqual((await call({ task: tasks[at] })).texts, [text])
})

test('a stream that hangs does not hide the end of its task', async (t) => {
  const { call, begin } = await withOpenStreams(t, stored('COMPLETED', {}, 'Stored'))
  const [task, now] = [await begin(), performance.now.bind(performance)]
  t.mock.method(performance, 'now', () => now() + 10_000)
  assert.deepEqual((await call({ task })).texts, ['Stored'])
})

test('an exception reaches the caller if an agent of A2A 0.3 tells it only to a request that waits', async (t) => {
  const running = { kind: 'task', id: 'one', contextId: 'talk', status: { state: 'working' } }
  const thrown = { error: { code: -32603, message: 'The ledger is locked' } }
  const answer = ({ params }) => {
    if (params.message === undefined) endWaits()
    return params.message && params.configuration?.blocking !== false ? thrown : running
  }
  const { call, endWaits } = await scriptedAgent(t, answer, { version: '0.3', streaming: false })
  await assert.rejects(call({ message: 'Go' }), ({ failure }) => /The ledger is locked/.test(failure.message))
})
