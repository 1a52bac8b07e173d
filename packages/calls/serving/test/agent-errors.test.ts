/** An agent throws, says so in its stream, and leaves its stored task at "working". The caller gets the error, however it is written. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BEGUN, made, STREAM, scriptedAgent, sse, status, stored } from './support/scripted-agent.ts'

const REASON = 'Out of credit'
const error = { code: -32603, message: REASON }
const data = (value) => `data: ${JSON.stringify(value)}\n\n`

const BEFORE = {
  'the task': [BEGUN],
  'a status': [status('WORKING', 'Reading')],
  'many chunks': [BEGUN, ...Array.from({ length: 30 }, (_, at) => made(`${at}`, 'Half'))],
}
const FORMS = {
  'an error of JSON-RPC': sse({ error }),
  'an event named error': `event: error\n${data({ error })}`,
  'a text in an event named error': `event: error\ndata: ${REASON}\n\n`,
  'an error without its empty line': sse({ error }).trimEnd(),
  'an error on several lines': `${JSON.stringify({ error }, null, 1).replace(/^/gm, 'data: ')}\n\n`,
  'an error inside the result': data({ jsonrpc: '2.0', id: 1, result: { error } }),
  'a response inside the result': data({ jsonrpc: '2.0', id: 1, result: { jsonrpc: '2.0', id: 1, error } }),
  'the bare error': data(error),
  'an event of the type error': data({ type: 'error', message: REASON }),
  'a response that is no event': `${JSON.stringify({ jsonrpc: '2.0', id: 1, error })}\n`,
}
const ENDS = {
  ends: (response, events) => response.end(events.join('')),
  // Web servers cut the connection when a handler throws after the answer has begun.
  breaks: async (response, events) => {
    for (const event of events) await new Promise((resolve) => response.write(event, () => setImmediate(resolve)))
    response.destroy()
  },
}

for (const [form, text] of Object.entries(FORMS))
  for (const [end, finish] of Object.entries(ENDS))
    test(`${form}, and the stream ${end}`, async (t) => {
      for (const [before, events] of Object.entries(BEFORE)) {
        const { call, endWaits } = await scriptedAgent(t, ({ method }, response) => {
          if (method !== 'GetTask')
            return void finish(
              response.writeHead(200, STREAM),
              [...events, text].map((one) => sse(one)),
            )
          endWaits()
          return stored('WORKING')
        })
        const first = await call({ message: 'Go' })
        for (const { state, texts } of [first, await call({ task: first.task })]) {
          assert.equal(state, 'failed', `after ${before}`)
          assert.match(texts.at(-1), new RegExp(REASON))
        }
      }
    })

test('an error after which the agent goes on is only a step of its work', async (t) => {
  const events = [BEGUN, FORMS['an error inside the result'], status('COMPLETED', 'Done')]
  const { call } = await scriptedAgent(t, () => events)
  assert.equal((await call({ message: 'Go' })).state, 'completed')
})

test("a stream that breaks without a reason, as in A2A's SDK 0.3 for Python, is told to a caller who waits in vain", async (t) => {
  let readings = 0
  const { call, endWaits } = await scriptedAgent(t, ({ method }, response) => {
    if (method !== 'GetTask') return void ENDS.breaks(response.writeHead(200, STREAM), [sse(BEGUN)])
    if (++readings === 2) endWaits()
    return stored('WORKING')
  })
  const { state, note } = await call({ message: 'Go' })
  assert.equal(state, 'working')
  assert.match(note, /broken off without a reason/)
})
