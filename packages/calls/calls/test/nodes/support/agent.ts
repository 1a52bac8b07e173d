/** An agent on the official A2A SDK for JavaScript. The first word of a message says what it does. */
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { Readable } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import { AgentCard, Message, Task, TaskArtifactUpdateEvent, TaskStatusUpdateEvent } from '@a2a-js/sdk'
import { LegacyJsonRpcTransportHandler } from '@a2a-js/sdk/compat/v0_3/server'
import {
  AgentEvent,
  DefaultRequestHandler,
  InMemoryTaskStore,
  JsonRpcTransportHandler,
  ServerCallContext,
} from '@a2a-js/sdk/server'

const SKILLS = [
  { id: 'translate', name: 'Translate a text', description: 'Translates into French.', tags: ['language'] },
  { id: 'proofread', name: 'proofread', description: 'Corrects spelling.', tags: [], examples: ['Check my letter'] },
]
const FILES = [
  { data: { words: 2 } },
  { raw: 'iVBORw0KGgo=', mediaType: 'image/png' },
  { raw: btoa('a,b'), mediaType: 'text/csv', filename: 'größe 1.csv' },
  { raw: 'AAH/', mediaType: 'application/pdf', filename: 'letter.pdf' },
  { url: 'https://files.example/big.zip', mediaType: 'application/zip', filename: 'big.zip' },
]
const fromAgent = (text) => ({ messageId: randomUUID(), role: 'ROLE_AGENT', parts: [{ text }] })

export const startAgent = async ({ version = '1.0', streaming = true, skills = SKILLS, more = {}, work } = {}) => {
  const events = new EventEmitter().setMaxListeners(0)
  const [ran, canceled, headers] = [[], [], []]
  const execute = async ({ taskId, contextId, task, userMessage }, bus) => {
    const { parts, referenceTaskIds } = Message.toJSON(userMessage)
    const [word] = (parts[0].text ?? 'data').split(' ')
    ran.push({ parts, taskId, contextId, referenceTaskIds })
    const status = (state, text) => {
      const update = { taskId, contextId, status: { state: `TASK_STATE_${state}`, message: text && fromAgent(text) } }
      bus.publish(AgentEvent.statusUpdate(TaskStatusUpdateEvent.fromJSON(update)))
    }
    const make = (made, append = false) => {
      const update = { taskId, contextId, append, artifact: { artifactId: 'result', parts: made } }
      bus.publish(AgentEvent.artifactUpdate(TaskArtifactUpdateEvent.fromJSON(update)))
    }
    if (work !== undefined) {
      bus.publish(AgentEvent.task(task ?? Task.fromJSON({ id: taskId, contextId, status: { state: 1 } })))
      return work({ taskId, text: parts[0].text, isAnswer: task !== undefined, status, make })
    }
    if (word === 'ponder') await once(events, 'release')
    if (word === 'chat' || word === 'ponder')
      return bus.publish(AgentEvent.message(Message.fromJSON({ ...fromAgent('Salut'), contextId })))
    bus.publish(AgentEvent.task(task ?? Task.fromJSON({ id: taskId, contextId, status: { state: 1 } })))
    status('WORKING', 'reading')
    if (word === 'hold' && (await Promise.race([once(events, 'release'), once(events, taskId)]))[0] === 'canceled')
      return
    if (word === 'fail' || word === 'reject') return status(`${word.toUpperCase()}ED`, 'I know no Klingon')
    if (parts[0].text?.endsWith('?')) return status('INPUT_REQUIRED', 'Formal or informal?')
    status('WORKING', 'writing')
    make([{ text: 'Bonjour' }])
    make([{ text: ` (${parts[0].text})` }, ...(word === 'files' ? FILES : [])], true)
    status('COMPLETED')
  }
  const cancelTask = async (taskId, bus) => {
    canceled.push(taskId)
    bus.publish(AgentEvent.statusUpdate(TaskStatusUpdateEvent.fromJSON({ taskId, status: { state: 5 } })))
    events.emit(taskId, 'canceled')
  }
  // As in a container, the card names an address at which nothing of this agent is.
  const url = 'http://localhost:1/rpc'
  const card = {
    ...{ name: 'translator', description: 'Translates texts.', version: '2.0.0', capabilities: { streaming }, skills },
    ...(version === '1.0'
      ? { supportedInterfaces: [{ url, protocolBinding: 'JSONRPC', protocolVersion: version }] }
      : { url, protocolVersion: '0.3.0' }),
    ...more,
  }
  const Transport = version === '1.0' ? JsonRpcTransportHandler : LegacyJsonRpcTransportHandler
  const transport = () =>
    new Transport(new DefaultRequestHandler(AgentCard.fromJSON(card), new InMemoryTaskStore(), { execute, cancelTask }))
  let rpc = transport()
  const server = createServer(async (request, response) => {
    const json = (value) => response.setHeader('content-type', 'application/json').end(JSON.stringify(value))
    if (request.url === '/.well-known/agent-card.json') return json(card)
    if (request.url !== '/rpc') return response.writeHead(404).end()
    const body = await textOf(request).catch(() => '')
    headers.push(request.headers)
    const [, excess] = /"text":"(flood|huge)"/.exec(body) ?? []
    if (excess !== undefined) return exceed(response, excess, JSON.parse(body).id)
    const context = new ServerCallContext({
      requestedVersion: request.headers['a2a-version'],
      requestedExtensions: request.headers['a2a-extensions']?.split(', '),
    })
    try {
      const answer = await rpc.handle(body, context)
      if (!(Symbol.asyncIterator in answer)) return json(answer)
      response.setHeader('content-type', 'text/event-stream')
      for await (const event of answer) response.write(`data: ${JSON.stringify(event)}\n\n`)
      response.end()
    } catch {
      response.destroy()
    }
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    ...{ url: `http://127.0.0.1:${server.address().port}`, ran, canceled, headers },
    /** Returns the text of the artifacts of a task in its store. */
    stored: async (id) => {
      const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'GetTask', params: { id } })
      const { result } = await rpc.handle(request, new ServerCallContext({ requestedVersion: '1.0' }))
      return (result.artifacts ?? []).flatMap(({ parts }) => parts.map(({ text }) => text)).join('')
    },
    release: () => events.emit('release'),
    /** As after a restart. */
    forget: () => {
      rpc = transport()
    },
    close: () => server.close().closeAllConnections(),
  }
}

/** `flood` streams without end, and `huge` returns 100 MB. */
const exceed = (response, how, id) => {
  const piece = (text) =>
    JSON.stringify({ jsonrpc: '2.0', id, result: { artifactUpdate: { artifact: { parts: [{ text }] } } } })
  const isStream = how === 'flood' || response.req.headers.accept === 'text/event-stream'
  function* pieces() {
    while (how === 'flood') yield `data: ${piece('x'.repeat(500))}\n\n`
    yield `${isStream ? 'data: ' : ''}${piece('').split('""')[0]}"`
    for (let megabytes = 0; megabytes < 100; megabytes++) yield 'x'.repeat(1_000_000)
  }
  response.setHeader('content-type', isStream ? 'text/event-stream' : 'application/json')
  Readable.from(pieces()).pipe(response)
}

/** Makes the watcher in a process wait one second for a task, instead of 45. */
export const SHORT_WAITS =
  'const later = setTimeout; globalThis.setTimeout = (f, ms, ...a) => later(f, ms === 45000 ? 1000 : ms, ...a)'

export const taskOf = ({ _meta }) => _meta['rollcall/task']

/**
 * An agent that writes a report in chunks, and asks a question in the middle. The report begins with the message, and has the answer.
 * @param next is awaited before each chunk but the first, with the message that has begun the task.
 */
export const startAuthor = async (next, chunks = 4, options = {}) => {
  const titles = new Map()
  const work = async ({ taskId, text, isAnswer, status, make }) => {
    if (!isAnswer) titles.set(taskId, text)
    status('WORKING')
    make([{ text: `${text} ` }], isAnswer)
    for (let count = 1; count < chunks / 2; count++) {
      await next(titles.get(taskId))
      if (agent.canceled.includes(taskId)) return
      make([{ text: `${isAnswer ? 'b' : 'a'}${count} ` }], true)
    }
    if (isAnswer) status('COMPLETED')
    else status('INPUT_REQUIRED', 'Which year?')
  }
  const skills = [{ id: 'report', name: 'report', description: 'Researches and writes a report.', tags: [] }]
  const agent = await startAgent({ work, skills, more: { name: 'author', description: 'Writes reports.' }, ...options })
  /** Returns the messages of the task that began with this one. */
  const runsOf = (title) => agent.ran.filter(({ taskId }) => titles.get(taskId) === title)
  return { ...agent, runsOf }
}

/** Lets a test decide when an author writes its next chunk. */
export const newPen = () => {
  const [events, allowed] = [new EventEmitter().setMaxListeners(0), new Map()]
  return {
    next: async (title) => {
      while (!allowed.get(title)) await once(events, title)
      allowed.set(title, allowed.get(title) - 1)
    },
    allow: (title, count = 1) => {
      allowed.set(title, (allowed.get(title) ?? 0) + count)
      events.emit(title)
    },
  }
}
