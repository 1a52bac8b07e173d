import assert from 'node:assert/strict'
import { test } from 'node:test'
import { artifact, BEGUN, DONE, made, scriptedAgent, status, stored } from './support/scripted-agent.ts'

test('R14b: a question in an artifact, as LangGraph asks it, is answered after a restart and is no part of the result', async (t) => {
  let [messages, readings] = [0, 0]
  const answer = ({ method }) => {
    if (method !== 'GetTask')
      return ++messages === 1
        ? [BEGUN, made('asked', 'Ship it?'), status('INPUT_REQUIRED')]
        : [made('result', 'Shipped'), DONE]
    if (messages === 2) return stored('COMPLETED', { artifacts: [artifact('result', 'Shipped')] })
    const asking = { state: 'TASK_STATE_INPUT_REQUIRED', timestamp: `2027-01-09T00:00:0${++readings}Z` }
    return stored('INPUT_REQUIRED', { status: asking, artifacts: [artifact(`copy ${readings}`, 'Ship it?')] })
  }
  const { call, restart } = await scriptedAgent(t, answer, { lasts: true })
  const { task } = await call({ message: 'ship' })
  restart()
  await call({ task, message: 'yes' }, undefined, 'answer')
  assert.deepEqual([(await call({ task }, undefined, 'follow')).texts, messages], [['Shipped'], 2])
})

test('R14b: after a restart, a repeated answer is not sent to an agent that cannot say whether it has it', async (t) => {
  const question = stored('INPUT_REQUIRED', {}, 'Pay?')
  const answers = []
  const answer = ({ method, params }) => {
    if (method === 'GetTask') return question
    if (params.message.taskId === undefined) return [{ task: question }]
    answers.push(params.message.parts[0].text)
    return [status('COMPLETED', 'Paid')]
  }
  const { call, restart } = await scriptedAgent(t, answer, { lasts: true })
  const { task } = await call({ message: 'Order' })
  restart()
  const { failure } = await call({ task, message: 'Yes' }, undefined, 'answer', true).catch((error) => error)
  assert.deepEqual([failure?.ran, answers], ['maybe', []])
  await call({ task, message: 'Yes' }, undefined, 'answer')
  assert.deepEqual(answers, ['Yes'])
})
