import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mcpMessage } from '@rollcall/protocol'
import { PipeChannel } from '../src/channels/pipe-channel.ts'
import { ShortLines } from '../src/channels/short-lines.ts'
import { TooMuch } from '../src/message-size.ts'

const MAX = 2_000
const LONG = `"result":{"id":2,"text":"${'x'.repeat(3 * MAX)}","more":{"a":1,"id":2}}`
const orders = ([first, ...rest]) =>
  first === undefined
    ? [[]]
    : orders(rest).flatMap((one) => [...one.keys(), one.length].map((at) => one.toSpliced(at, 0, first)))

test('too long a response fails only its own request, in whichever order its members stand', async () => {
  for (const id of ['1', '"a \\" b"'])
    for (const members of orders(['"jsonrpc":"2.0"', `"id": ${id}`, LONG])) {
      let listener = null
      const channel = new PipeChannel((given) => {
        listener = given
        return { write: async () => undefined }
      })
      const got = []
      const ask = (own) => {
        const message = mcpMessage(`{"jsonrpc":"2.0","id":${own},"method":"tools/call"}`)
        const onPart = (part) => void got.push(part.message.value)
        return channel.send({ message, headers: {}, signal: new AbortController().signal }, { onPart })
      }
      const asked = Promise.allSettled([ask(id), ask('2')])
      const notice = `{"jsonrpc":"2.0","method":"notifications/message","params":{"data":"${'x'.repeat(3 * MAX)}"}}`
      const text = `{${members.join(', ')}}\r\n${notice}\n{"jsonrpc":"2.0","id":2,"result":{}}\n`
      const lines = new ShortLines(MAX)
      for (const piece of text.match(/.{1,700}/gs))
        for (const line of lines.push(piece).filter(Boolean)) listener.onMessage(mcpMessage(line))
      const [large, small] = await asked
      assert.ok(large.reason instanceof TooMuch)
      assert.deepEqual([small.status, got], ['fulfilled', [{ jsonrpc: '2.0', id: 2, result: {} }]])
    }
})

test('a line without an end gives the connection up', () => {
  assert.equal(new ShortLines(MAX).push('x'.repeat(33 * MAX)), undefined)
})
