import {
  type Field,
  field,
  parseFields,
  queryOf,
  requestContext,
  schemaOfFields,
  type UnreadBytes,
  type Values,
} from '@rollcall/http'
import { fail, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { EventFeeds } from '../feeds/event-feeds.ts'
import { type Input, type Route, route } from '../route.ts'

const CURSOR_CHARS_MAX = 256

const FIELDS = {
  since: {
    schema: Type.Optional(Type.String({ description: 'Cursor of the last received event.' })),
    read: (since = '') =>
      typeof since === 'string' && since.length <= CURSOR_CHARS_MAX
        ? ok(since === '' ? undefined : since)
        : fail('validation_failed', `invalid since: expected one cursor of at most ${CURSOR_CHARS_MAX} characters`),
  } satisfies Field<string | undefined>,
  cluster: field.flag({ description: 'Adds events of type cluster with the response of /v1/cluster every 2 seconds.' }),
}

const query: Input<Values<typeof FIELDS>> = {
  schema: () => schemaOfFields(FIELDS),
  read: (request) => {
    // Browsers reconnect to the same URL, which holds an older cursor than Last-Event-ID. Some clients send an empty header at first.
    const since = request.headers['last-event-id']
    return parseFields(FIELDS, since ? { ...queryOf(request), since } : queryOf(request))
  },
}

export const eventsRoutes = (feeds: EventFeeds, unread: UnreadBytes): readonly Route[] => [
  route({
    id: 'streamEvents',
    endpoint: 'GET /v1/events',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    endless: true,
    hasHead: false,
    query,
    docs: {
      summary: 'Stream registry events as server-sent events',
      description:
        'Each event has its cursor as id, its type as event, and an Event as data. An event of type gap means that events were lost and the client must read the state again.',
      tag: 'events',
      produces: 'text/event-stream',
      responses: { 200: Type.String() },
    },
    handler: ({ request, reply, query: { since, cluster } }) => {
      const rejection = feeds.limitFailure(request.callerAddress)
      if (rejection !== undefined) return rejection
      unread.add(request.raw.socket, request.callerAddress)
      const { raw } = reply.hijack()
      for (const [name, value] of Object.entries(reply.getHeaders())) {
        if (value !== undefined) raw.setHeader(name, value)
      }
      raw.setHeader('content-type', 'text/event-stream; charset=utf-8')
      raw.setHeader('cache-control', 'no-cache, no-transform')
      raw.setHeader('x-accel-buffering', 'no')
      raw.writeHead(200)
      feeds.open(raw, { since, hasCluster: cluster, ...requestContext(request) })
      return ok(undefined)
    },
  }),
]
