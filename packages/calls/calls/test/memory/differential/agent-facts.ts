/** What two windows see of an agent, and what the agent sees of them. */
import { randomUUID } from 'node:crypto'
import { Message, StreamResponse } from '@a2a-js/sdk'
import { ClientFactory, DefaultAgentCardResolver, JsonRpcTransportFactory } from '@a2a-js/sdk/client'

/** One text, so that it does not matter where a chunk ends. */
const wordsOfParts = (parts = []) =>
  parts.map(({ text, data, raw, url }) => text ?? raw ?? url ?? JSON.stringify(data)).join('')
const wordsOfContent = (content) => content.map(({ text, data, uri }) => text ?? data ?? uri).join('')

/** The official client of A2A. `say` returns the task, its state, and the words of the agent. */
export const agentDirectly = async ({ url, entry }) => {
  const fetchImpl = (to, init) =>
    fetch(to, { ...init, headers: { ...Object.fromEntries(new Headers(init?.headers)), ...entry.headers } })
  const options = { fetchImpl, legacyCompat: { enabled: true } }
  const transports = [new JsonRpcTransportFactory(options)]
  const factory = new ClientFactory({ transports, cardResolver: new DefaultAgentCardResolver(options) })
  const client = await factory.createFromUrl(`${url}/.well-known/agent-card.json`, '')
  const say = async (text, taskId) => {
    const message = Message.fromJSON({ messageId: randomUUID(), role: 'ROLE_USER', parts: [{ text }], taskId })
    const last = { id: taskId, status: undefined, made: '' }
    try {
      for await (const event of client.sendMessageStream({ message })) {
        const { task, statusUpdate, artifactUpdate } = StreamResponse.toJSON(event)
        last.id ??= task?.id
        last.status = (task ?? statusUpdate)?.status ?? last.status
        for (const { parts } of task?.artifacts ?? [artifactUpdate?.artifact ?? {}]) last.made += wordsOfParts(parts)
      }
    } catch (error) {
      // The client wraps the words of an error that comes in a stream.
      return { state: 'error', words: error.message.replace(/^SSE event contained an error: | \(Code: .*/g, '') }
    }
    const state = last.status.state.replace('TASK_STATE_', '').toLowerCase()
    return { task: last.id, state, words: last.made + wordsOfParts(last.status.message?.parts) }
  }
  return { say, close: async () => undefined }
}

/** Gives a window at an entrance the same `say`. The last part of a result is our note for models. */
export const asAgent = (window) => ({
  ...window,
  say: async (message, task) => {
    const { content, _meta } = await window
      .call('file', { message, task })
      .catch((error) => ({ content: [{ text: error.message }] }))
    const told = _meta?.['rollcall/task']
    return told
      ? { ...told, words: wordsOfContent(content.slice(0, -1)) }
      : { state: 'error', words: wordsOfContent(content) }
  },
})

export const agentFacts = async ({ ran }, windows) => {
  const facts = []
  const say = async (window, text, before) => {
    const { task, state, words } = await window.say(text, before)
    facts.push({ kind: 'turn', value: { state, words } })
    return state === 'input_required' ? task : undefined
  }
  const tasks = [await say(windows[0], 'the invoice'), await say(windows[1], 'the letter')]
  for (const [at, task] of tasks.entries()) if (task !== undefined) await say(windows[at], `drawer ${at}`, task)
  return [...facts, { kind: 'runs', value: ran.splice(0) }]
}
