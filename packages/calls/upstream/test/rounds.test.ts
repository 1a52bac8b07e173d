import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mcpMessageOf, mcpRequest } from '@rollcall/protocol'
import { ManualClock } from '@rollcall/testkit'
import { NotSent } from '../src/channels/channel.ts'
import { McpClient } from '../src/client/mcp-client.ts'

const AGAIN = { resultType: 'input_required', requestState: 'half done' }

/** Makes one call at a server without a handshake, which answers each round with the next of these results. */
const callWith = async (...results) => {
  const [clock, states, { signal }] = [new ManualClock(), [], new AbortController()]
  const send = async ({ message }, receiver) => {
    const result = results[states.push(message.params.requestState) - 1]
    if (result instanceof Error) throw result
    await receiver.onPart({ message: mcpMessageOf({ id: message.value.id, result }) })
  }
  const client = await McpClient.open({ send }, { greeting: { isStateless: true }, clock, signal })
  const asked = client.askInRounds(mcpRequest('tools/call', { name: 'pay' }), { signal })
  const [{ value, reason }] = await Promise.allSettled([asked, clock.advanceAsync(10_000)])
  return { states, result: value?.value.result, reason }
}

test('a server that wants the call again gets it with its state', async () => {
  const { states, result } = await callWith(AGAIN, { content: [] })
  assert.deepEqual([states, result], [[undefined, 'half done'], { content: [] }])
})

test('a call whose second round cannot be sent still counts as sent', async () => {
  const { reason } = await callWith(AGAIN, new NotSent('is unreachable'))
  assert.deepEqual([reason.message, reason instanceof NotSent], ['is unreachable', false])
})
