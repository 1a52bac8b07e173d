/**
 * Gives real agents the same tasks through a node and with the official client, and compares words and outcomes. With
 * ROLLCALL_TEST_RECORD=1 it writes the recordings that packages/calls/serving/test/agent-recordings.test.ts replays.
 */

import { writeFileSync } from 'node:fs'
import { Message, Task } from '@a2a-js/sdk'
import { ClientFactory, DefaultAgentCardResolver, JsonRpcTransportFactory } from '@a2a-js/sdk/client'
import { RollcallClient } from '@rollcall/client'
import { taskIn } from '@rollcall/protocol'
import { FRAMEWORKS, startFramework } from '../../clients/frameworks/start.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage } from './stage.ts'

const LEGACY = { legacyCompat: { enabled: true } }
const factory = new ClientFactory({
  transports: [new JsonRpcTransportFactory(LEGACY)],
  cardResolver: new DefaultAgentCardResolver(LEGACY),
})

/** Two runs differ in their ids, and in the order of members. */
const comparable = (texts) => {
  const sorted = (_, value) =>
    value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort()) : value
  return texts
    .map((one) => (one.startsWith('{') ? JSON.stringify(JSON.parse(one), sorted) : one))
    .join('')
    .replace(/[0-9a-f-]{12,}/g, 'ID')
}

/** What a program must send for a yes, as the manual of its framework says. */
const yesTo = ({ status }) => {
  const { data } = status.message?.parts.at(-1) ?? {}
  if (data?.interrupts)
    return { data: { interruptResponse: { interruptId: data.interrupts[0].interruptId, response: 'yes' } } }
  return data
    ? {
        data: { id: data.id, name: data.name, response: { confirmed: true } },
        metadata: { adk_type: 'function_response' },
      }
    : { text: 'yes' }
}

const directly = async (client, text, before) => {
  const about = before
    ? { taskId: before.id, contextId: before.contextId, parts: [yesTo(before)] }
    : { parts: [{ text }] }
  try {
    let task = await client.sendMessage({
      message: Message.fromJSON({ messageId: crypto.randomUUID(), role: 'ROLE_USER', ...about }),
    })
    await until(90_000, 'the task', async () => {
      if (task.status.state < 3) task = await client.getTask({ id: task.id })
      return task.status.state >= 3
    })
    const json = Task.toJSON(task)
    const final = [...(json.artifacts ?? []), json.status.message ?? []].flat()
    const parts = (final.length > 0 ? final : json.history.filter(({ role }) => role === 'ROLE_AGENT')).flatMap(
      (one) => one.parts,
    )
    const texts = parts
      .filter(({ metadata }) => !metadata?.adk_thought)
      .map((part) => part.text ?? JSON.stringify(part.data))
    return { task: json, state: json.status.state.slice('TASK_STATE_'.length).toLowerCase(), texts }
  } catch (error) {
    return { state: 'failed', texts: [error.message] }
  }
}

const throughNode = async (call, message, task) => {
  let result = await call({ message, task })
  while (taskIn(result)?.state === 'working') result = await call({ task: taskIn(result).task })
  return { ...taskIn(result), texts: result.content.slice(0, taskIn(result) && -1).map(({ text }) => text) }
}

const compare = async ({ name, url, card, exchanges }, model, { quick, say }) => {
  const { value: id } = await until(60_000, name, async () => {
    const { tools } = JSON.parse((await model.use('find_tools', { service: name })).content[0].text)
    return tools.find(({ callable }) => callable)?.id
  })
  const [client, call, steps] = [await factory.createFromUrl(`${url}/`), (values) => model.call(id, values), []]
  const messages = [
    'greet',
    'stream',
    'fail',
    ...(FRAMEWORKS[name].cannotAsk ? [] : ['ask', 'yes']),
    ...(quick ? [] : ['slow']),
  ]
  let [ours, theirs, same] = [{}, {}, 0]
  for (const message of messages) {
    exchanges.length = 0
    ours = await throughNode(call, message, message === 'yes' ? ours.task : undefined)
    steps.push({ message, state: ours.state, texts: ours.texts, exchanges: [...exchanges] })
    theirs = await directly(client, message, message === 'yes' ? theirs.task : undefined)
    const [one, other] = [comparable(ours.texts), comparable(theirs.texts)]
    // We add the code to an error, and LangGraph tells the reason only in its stream, which the official client cannot read.
    const hasSameWords = one === other || (ours.state === 'failed' && one.startsWith('The ledger is locked'))
    if (ours.state === theirs.state && hasSameWords) same++
    else say(`${name}, ${message}: ${ours.state} "${one}", but directly ${theirs.state} "${other}"`)
  }
  const file = new URL(`../../../packages/calls/serving/test/recordings/${name}.jsonl`, import.meta.url)
  const lines = [
    { version: card.supportedInterfaces ? '1.0' : '0.3' },
    ...steps.filter(({ message }) => message !== 'slow'),
  ]
  if (process.env.ROLLCALL_TEST_RECORD && same === messages.length)
    writeFileSync(file, lines.map((one) => `${JSON.stringify(one)}\n`).join(''))
  return {
    what: `${name}: the same words and outcome`,
    value: same,
    unit: 'tasks',
    goal: { is: 'at least', value: messages.length },
  }
}

/** A program holds one task that works and one that asks, while the watcher is killed. Both must end as they do directly. */
const holdAcross = async ({ name, url }, program, restart, { say }) => {
  const client = await factory.createFromUrl(`${url}/`)
  const messages = FRAMEWORKS[name].cannotAsk ? ['slow'] : ['slow', 'ask']
  const tasks = await Promise.all(messages.map((message) => program.startTask(`bench/${name}`, message)))
  const question = tasks[1] && (await Array.fromAsync(tasks[1].events())).at(-1)
  const expected = Promise.all([
    directly(client, 'slow'),
    question && directly(client, 'ask').then(({ task }) => directly(client, 'yes', task)),
  ])
  await restart()
  if (question) await tasks[1].answer('yes')
  let same = 0
  for (const [at, task] of tasks.entries()) {
    const ours = await task.result().then(({ content }) => comparable(content.map(({ text }) => text)), String)
    const theirs = comparable((await expected)[at].texts)
    if (ours === theirs) same++
    else say(`${name}, ${messages[at]} across a restart: "${ours}", but directly "${theirs}"`)
  }
  return {
    what: `${name}: the same across a restart`,
    value: same,
    unit: 'tasks',
    goal: { is: 'at least', value: messages.length },
  }
}

export const frameworks = (options) =>
  onStage(1, [], async ({ desk, urls, mint, watch, caller }) => {
    const agents = []
    try {
      for (const name of Object.keys(FRAMEWORKS)) agents.push(await startFramework(name, desk.home))
      const watcher = watch(
        'east',
        agents.map(({ name, url }) => ({ name, url, callable: true })),
      )
      const model = await caller(urls[0], await mint())
      const compared = await Promise.all(agents.map((agent) => compare(agent, model, options)))
      const [program, restarted] = [
        new RollcallClient({ registries: urls, token: await mint() }),
        Promise.withResolvers(),
      ]
      let waiting = 0
      const restart = () => {
        if (++waiting === agents.length) restarted.resolve(watcher.kill().then(watcher.start))
        return restarted.promise
      }
      return [...compared, ...(await Promise.all(agents.map((agent) => holdAcross(agent, program, restart, options))))]
    } finally {
      for (const { stop } of agents) stop()
    }
  })
