/** An A2A agent on the official SDK, with the given habits. */
import { randomUUID } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { AgentCard, Message, Task, TaskArtifactUpdateEvent, TaskStatusUpdateEvent } from '@a2a-js/sdk'
import { LegacyJsonRpcTransportHandler } from '@a2a-js/sdk/compat/v0_3/server'
import {
  AgentEvent,
  DefaultRequestHandler,
  InMemoryTaskStore,
  JsonRpcTransportHandler,
  ServerCallContext,
} from '@a2a-js/sdk/server'
import { eventStream, KEY, lacksKey, listen, withStatus } from './listen.ts'

/** The path below which the agent listens, and the one below which a proxy shows it to the public. Its card names the second. */
export const PLACES = {
  root: ['', undefined],
  'below a path': ['/clerk', undefined],
  'behind a proxy': ['', ''],
  'behind a proxy with the same path': ['/clerk', '/clerk'],
  'behind a proxy that adds a path': ['/clerk', '/public/clerk'],
}

/** The chunks of its answer. */
export const PARTS = {
  text: [[{ text: 'Filed' }]],
  chunks: [[{ text: 'Fi' }], [{ text: 'led ' }], [{ text: 'in Tromsø' }]],
  data: [[{ text: 'Filed' }, { data: { pages: [1, 2] } }]],
  files: [
    [{ raw: 'iVBORw0KGgo=', mediaType: 'image/png' }],
    [{ url: 'https://files.example/a.zip', mediaType: 'application/zip', filename: 'a.zip' }],
  ],
}

export const ERROR_FORMS = {
  'an event': (json) => `data: ${json}\n\n`,
  'an event named error': (json) => `event: error\ndata: ${json}\n\n`,
}

const PROBLEM = 'the archive is locked'

export const ENDINGS = {
  completes: ({ make, status }) => make() ?? status('COMPLETED'),
  'completes with a message': ({ status }) => status('COMPLETED', 'Nothing to file'),
  'completes late': async ({ make, status }) => {
    await pause(16_000)
    return make() ?? status('COMPLETED')
  },
  fails: ({ status }) => status('FAILED', PROBLEM),
  rejects: ({ status }) => status('REJECTED', PROBLEM),
  /** This SDK then marks the task as failed. */
  throws: () => Promise.reject(new Error(PROBLEM)),
  /** As other SDKs do: the stream ends with the error, and the stored task still works. */
  'throws, and leaves its task working': ({ breakStream, status }) =>
    breakStream ? breakStream() : status('FAILED', PROBLEM),
}

const cardOf = ({ version, streams, extension }, url) => ({
  name: 'clerk',
  description: 'Files letters.',
  version: '2.0.0',
  capabilities: {
    streaming: streams,
    extensions:
      extension === 'none' ? [] : [{ uri: 'https://acme.example/billing/v1', required: extension === 'required' }],
  },
  defaultInputModes: ['text/plain'],
  defaultOutputModes: ['text/plain'],
  skills: [{ id: 'file', name: 'file', description: 'Files a letter.', tags: [] }],
  ...(version === '1.0'
    ? { supportedInterfaces: [{ url, protocolBinding: 'JSONRPC', protocolVersion: version }] }
    : { url, protocolVersion: '0.3.0' }),
})

const BREAK = 'break the stream'

const executorOf = (habits, ran) => ({
  cancelTask: async () => undefined,
  execute: async ({ taskId, contextId, task, userMessage }, bus) => {
    const [{ text }] = Message.toJSON(userMessage).parts
    ran.push({ text, after: task && Message.toJSON(task.history[0]).parts[0].text })
    const status = (state, words) => {
      const message = words && { messageId: randomUUID(), role: 'ROLE_AGENT', parts: [{ text: words }] }
      const update = { taskId, contextId, status: { state: `TASK_STATE_${state}`, message } }
      bus.publish(AgentEvent.statusUpdate(TaskStatusUpdateEvent.fromJSON(update)))
    }
    const make = () => {
      for (const [at, parts] of PARTS[habits.parts].entries()) {
        const update = { taskId, contextId, append: at > 0, artifact: { artifactId: 'result', parts } }
        bus.publish(AgentEvent.artifactUpdate(TaskArtifactUpdateEvent.fromJSON(update)))
      }
    }
    const breakStream = () => {
      const update = { taskId, contextId, status: { state: 'TASK_STATE_WORKING' }, metadata: { [BREAK]: true } }
      bus.publish(AgentEvent.statusUpdate(TaskStatusUpdateEvent.fromJSON(update)))
    }
    bus.publish(AgentEvent.task(task ?? Task.fromJSON({ id: taskId, contextId, status: { state: 1 } })))
    status('WORKING')
    if (habits.asks && task === undefined) return status('INPUT_REQUIRED', `Where does ${text} go?`)
    await ENDINGS[habits.ending]({ make, status, breakStream: habits.streams && breakStream })
  },
})

async function* eventsOf(responses, id, { errorForm, cutsAfterError }) {
  try {
    for await (const response of responses) {
      if (JSON.stringify(response).includes(BREAK)) throw new Error(PROBLEM)
      yield `data: ${JSON.stringify(response)}\n\n`
    }
  } catch (error) {
    yield ERROR_FORMS[errorForm](
      JSON.stringify({ jsonrpc: '2.0', id, error: { code: -32_603, message: error.message } }),
    )
    await pause(1)
    if (cutsAfterError) throw error
  }
}

/** `url` is the public one, and `entry` is what its owner writes into the file of a watcher beside it. */
export const startAgent = async (habits) => {
  const ran = []
  const [base, publicBase] = PLACES[habits.place]
  const answer = async (request, body, below) => {
    const { pathname } = new URL(request.url)
    if (habits.needsKey && lacksKey(request)) return withStatus(401)
    if (pathname === `${below}/.well-known/agent-card.json`) return Response.json(card)
    if (pathname !== `${below}/rpc` || request.method !== 'POST') return withStatus(404)
    const context = new ServerCallContext({ requestedVersion: request.headers.get('a2a-version') ?? undefined })
    const response = await rpc.handle(body, context)
    return Symbol.asyncIterator in response
      ? eventStream(eventsOf(response, JSON.parse(body).id, habits))
      : Response.json(response)
  }
  const own = await listen((request, body) => answer(request, body, base))
  const proxy =
    publicBase === undefined ? undefined : await listen((request, body) => answer(request, body, publicBase))
  const url = proxy ? proxy.origin + publicBase : own.origin + base
  const card = cardOf(habits, `${url}/rpc`)
  const Transport = habits.version === '1.0' ? JsonRpcTransportHandler : LegacyJsonRpcTransportHandler
  const rpc = new Transport(
    new DefaultRequestHandler(AgentCard.fromJSON(card), new InMemoryTaskStore(), executorOf(habits, ran)),
  )
  const close = () => {
    own.close()
    proxy?.close()
  }
  return {
    url,
    entry: { url: own.origin + base, callable: true, ...(habits.needsKey && { headers: KEY }) },
    ran,
    close,
  }
}
