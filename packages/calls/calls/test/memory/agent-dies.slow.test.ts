/** An agent goes down at each point of a task, and its caller is told whether the agent may have the message. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { taskIn } from '@rollcall/protocol'
import { STREAM, scriptedAgent, sse, status, stored } from '../../../serving/test/support/scripted-agent.ts'
import { company, eventually } from './support/company.ts'

const { b, payments, editor, watch } = await company([])
const model = await editor(payments)
const question = stored('INPUT_REQUIRED', {}, 'Which one?')

/** The agent asks a question. When it gets another message, it reports that it works, and dies. */
const offer = async (t, name) => {
  const agent = { messages: 0 }
  const keepStop = (stop) => {
    agent.stop = stop
    t.after(stop)
  }
  const { address } = await scriptedAgent({ after: keepStop }, ({ method, params }, response) => {
    const supportedInterfaces = [{ url: address, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
    const card = { name, skills: [], supportedInterfaces, capabilities: { streaming: true } }
    if (method === undefined) return response.setHeader('content-type', 'application/json').end(JSON.stringify(card))
    if (method === 'GetTask') return question
    if (params.message.parts[0].text === 'Ask') return [{ task: question }]
    agent.messages++
    response.writeHead(200, STREAM).write(sse(status('WORKING')))
    setTimeout(agent.stop, 100)
  })
  await watch([{ name, url: address, protocol: 'a2a', callable: true }])
  const described = () => model.use('describe_tool', { id: `${name}:ask` })
  await eventually('the agent', async () => (await described()).structuredContent?.callable)
  return agent
}

for (const isAnswer of [false, true])
  for (const diesFirst of [false, true]) {
    const [message, moment] = [isAnswer ? 'an answer' : 'a first message', diesFirst ? 'before' : 'after']
    test(`R14: the caller is told whether its message may have run, if an agent dies ${moment} it gets ${message}`, async (t) => {
      const name = `agent-${isAnswer}-${diesFirst}`
      const agent = await offer(t, name)
      const call = async (values) => {
        const headers = { authorization: `Bearer ${payments}`, 'content-type': 'application/json' }
        const body = JSON.stringify({ id: `${name}:ask`, arguments: values })
        return (await fetch(`${b.url}/v1/calls`, { method: 'POST', headers, body })).json()
      }
      const task = isAnswer ? taskIn((await call({ message: 'Ask' })).result).task : undefined
      if (diesFirst) agent.stop()
      const { ran } = await call({ task, message: 'Pay' })
      assert.deepEqual([ran, agent.messages], diesFirst ? ['no', 0] : ['maybe', 1])
    })
  }
