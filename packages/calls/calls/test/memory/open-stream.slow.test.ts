/** An agent says "On it" in a plain message, and gives its answer only after the caller has seen that. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runCommand } from '../../../../command/cli/src/main.ts'
import { STREAM, said, scriptedAgent, sse, status, stored } from '../../../serving/test/support/scripted-agent.ts'
import { company, eventually } from './support/company.ts'

const { cluster, b, payments, editor, watch } = await company([])
const model = await editor(payments)

test('rollcall call shows a plain message while its stream is open, after a start and after an answer', async (t) => {
  const question = stored('INPUT_REQUIRED', {}, 'Which one?')
  let stream = null
  const { address } = await scriptedAgent(t, ({ method, params }, response) => {
    const supportedInterfaces = [{ url: address, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
    const card = { name: 'slow', skills: [], supportedInterfaces, capabilities: { streaming: true } }
    if (method === undefined) return response.setHeader('content-type', 'application/json').end(JSON.stringify(card))
    if (method === 'GetTask') return question
    const [{ text }] = params.message.parts
    if (text === 'Ask') return [{ task: question }]
    stream = response.writeHead(200, STREAM)
    stream.write(sse(text === 'Work' ? status('WORKING', 'On it.') : { message: said('On it.') }))
  })
  await watch([{ name: 'slow', url: address, protocol: 'a2a', callable: true }])
  const described = () => model.use('describe_tool', { id: 'slow:ask' })
  await eventually('the agent', async () => (await described()).structuredContent?.callable)

  const call = async (...words) => {
    const printed = { stdout: '', stderr: '' }
    const onNote = (text) => {
      printed.stderr += text
      if (text.includes('On it.')) setTimeout(() => stream.end(sse(status('COMPLETED', 'Do not ship.'))), 1_000)
    }
    await runCommand(['call', 'slow', ...words], {
      stdout: { write: (text) => (printed.stdout += text) },
      stderr: { write: onNote },
      environment: { HOME: cluster.folder, ROLLCALL_REGISTRY_URL: b.url, ROLLCALL_TOKEN: payments },
    })
    return printed
  }
  const expected = { stdout: 'Do not ship.\n', stderr: 'On it.\n' }
  assert.deepEqual(await call('Go'), expected)
  assert.deepEqual(await call('Work'), expected, 'a status comes once, although two requests get it')
  const [task] = (await call('Ask')).stderr.match(/task_\w+/)
  assert.deepEqual(await call('Go', '--task', task), expected)
})
