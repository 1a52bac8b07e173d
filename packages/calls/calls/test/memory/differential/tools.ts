/** What a generated tool takes and returns, what it does meanwhile, and how it ends. */
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { acceptedContent, inputRequired, ProtocolError } from '@modelcontextprotocol/server'

const object = (properties, more) => ({ type: 'object', properties, ...more })
export const text = (words) => ({ type: 'text', text: words })
const inHeader = (type, name) => ({ type, 'x-mcp-header': name })

/** A schema, and the arguments of the call. */
export const INPUTS = {
  plain: [object({ year: { type: 'integer' } }, { required: ['year'] }), { year: 2027 }],
  none: [{ type: 'object' }, undefined],
  references: [
    object({ where: { $ref: '#/$defs/Place' } }, { $defs: { Place: object({ city: { type: 'string' } }) } }),
    { where: { city: 'Tromsø\u2028\n' } },
  ],
  header: [object({ region: inHeader('string', 'Region') }), { region: 'eu-west' }],
  headers: [
    object({ city: inHeader('string', 'City'), page: object({ size: inHeader('integer', 'Size') }) }),
    { city: ' Zürich', page: { size: 20 } },
  ],
  /** The general tools and the tools of agents have arguments with these names. */
  namesakes: [
    object({ id: { type: 'string' }, task: { type: 'string' }, arguments: { type: 'array' } }),
    { id: 'a:b', task: 'task_1', arguments: [null, ''] },
  ],
}

const ROW = object({ total: { type: 'number' } })

/** A schema, and the result. */
export const OUTPUTS = {
  text: [undefined, { content: [text('42 €')] }],
  empty: [undefined, { content: [] }],
  media: [
    undefined,
    {
      content: [
        { type: 'image', data: 'R0lGODlh', mimeType: 'image/gif', annotations: { audience: ['user'] } },
        { type: 'resource', resource: { uri: 'notes://1', blob: 'AAH/' } },
        { type: 'resource_link', uri: 'notes://2', name: 'second' },
      ],
      _meta: { 'acme/cost': 3 },
    },
  ],
  object: [ROW, { content: [text('a row')], structuredContent: { total: 1.5 } }],
  array: [
    { type: 'array', items: ROW },
    { content: [], structuredContent: [{ total: 1 }] },
  ],
  'array with references': [
    {
      $schema: 'https://json-schema.org/draft/2020-12/schema',
      type: 'array',
      items: { $ref: '#/$defs/Row' },
      $defs: { Row: ROW },
    },
    { content: [text('two rows')], structuredContent: [{ total: 1 }, { total: 2 }] },
  ],
  number: [{ type: 'number' }, { content: [], structuredContent: 0 }],
  'object in a union': [
    { anyOf: [ROW, { type: 'null' }] },
    { content: [text('a row')], structuredContent: { total: 1 } },
  ],
  'null in a union': [{ anyOf: [ROW, { type: 'null' }] }, { content: [], structuredContent: null }],
  'array without a schema': [undefined, { content: [], structuredContent: ['a'] }],
}

const FORM = { message: 'Sure?', requestedSchema: object({ sure: { type: 'boolean' } }) }

/** Each takes the context of the request. If it returns something, that is the response. */
export const STEPS = {
  progress: async ({ _meta, notify }) => {
    const params = { progressToken: _meta?.progressToken, progress: 1, total: 2, message: 'half' }
    if (params.progressToken !== undefined) await notify({ method: 'notifications/progress', params })
  },
  log: ({ log }) => log('warning', 'the cache is cold'),
  /** Longer than a proxy waits for the first byte. The clock of the test jumps over it. */
  pause: () => pause(16_000),
  question: ({ inputResponses }) =>
    acceptedContent(inputResponses, 'form')?.sure
      ? undefined
      : inputRequired({ inputRequests: { form: inputRequired.elicit(FORM) } }),
  /** Only with a handshake. The server waits for the answer. */
  ping: async ({ envelope, send }) => void (envelope === undefined && (await send({ method: 'ping' }))),
  /** The client must then ask for the rest. */
  'early end of the stream': (_, http) => http?.closeSSE?.(),
  /** The client cancels the call when it hears of this progress. */
  canceled: async (request) => {
    await STEPS.progress(request)
    if (!request.signal.aborted) await once(request.signal, 'abort')
  },
  'second round': ({ requestState }) => (requestState() ? undefined : inputRequired({ requestState: 'half' })),
}

/** Each takes the usual result, and the function that cuts the connection or ends the process. A status of HTTP comes before the tool. */
export const ENDINGS = {
  result: (result) => result,
  'failed result': () => ({ content: [text('out of stock')], isError: true }),
  error: () => Promise.reject(new ProtocolError(-32_050, 'the database is away', { retry: true })),
  'invalid arguments': () => Promise.reject(new ProtocolError(-32_602, 'no such year')),
  'HTTP 500': undefined,
  'HTTP 429': undefined,
  crash: (_, crash) => crash(),
}
