import { Readable } from 'node:stream'
import type { Deed, NodeView } from '@rollcall/core'
import { field, inPath, loggedCaller, requestContext } from '@rollcall/http'
import { fail, ok, parseNodeId } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { GatewayInit } from '../init.ts'
import { type Route, route } from '../route.ts'

const NodeAnswerSchema = Type.Object({ node_id: Type.String(), message: Type.String() })
const description = 'Requires an admin token in Authorization: Bearer.'

const NO_DRAIN = 'draining over HTTP is not enabled on this node'

const onNode = (action: string, { id, name }: Pick<NodeView, 'id' | 'name'>): Deed => ({ action, subject: id, name })

export const drainRoutes = ({ drain, resume }: GatewayInit): readonly Route[] => [
  route({
    id: 'drainNode',
    endpoint: 'POST /v1/admin/drain',
    access: 'admin',
    cost: 'read',
    served: 'local',
    disabled: drain === undefined ? NO_DRAIN : undefined,
    docs: {
      summary: 'Move all sessions to other nodes and reject new writes',
      description,
      tag: 'node',
      responses: { 200: NodeAnswerSchema },
    },
    handler: ({ context: { registry, log }, request }) => {
      log.warn('drain requested by an admin', loggedCaller(request))
      registry.audit.record(onNode('drain', registry.cluster.self()), requestContext(request))
      drain?.()
      return ok({
        node_id: registry.cluster.nodeId,
        message: 'draining: sessions move to other nodes, new writes are rejected',
      })
    },
  }),
  route({
    id: 'endDrain',
    endpoint: 'DELETE /v1/admin/drain',
    access: 'admin',
    cost: 'write',
    served: 'local',
    disabled: resume === undefined ? NO_DRAIN : undefined,
    docs: {
      summary: 'Accept sessions and writes again after a drain',
      description,
      tag: 'node',
      responses: { 200: NodeAnswerSchema },
    },
    handler: ({ context: { registry, log }, request }) => {
      log.warn('drain reverted by an admin', loggedCaller(request))
      registry.audit.record(onNode('resume', registry.cluster.self()), requestContext(request))
      resume?.()
      return ok({ node_id: registry.cluster.nodeId, message: 'the node accepts sessions and writes again' })
    },
  }),
]

const NODE_ID = field.convert(field.segment(), (text) => {
  const node = parseNodeId(text)
  return node === undefined ? fail('validation_failed', 'invalid node id', { field: 'id' }) : ok(node)
})

const backupProblem = ({ backup, fullNodeUrls }: GatewayInit): string | undefined => {
  if (fullNodeUrls !== undefined) return 'an edge node does not hold all instances; back up a full node'
  return backup === undefined ? 'backups over HTTP are not enabled on this node' : undefined
}

export const adminRoutes = (init: GatewayInit): readonly Route[] => [
  route({
    id: 'forgetNode',
    endpoint: 'DELETE /v1/cluster/nodes/:id',
    access: 'admin',
    cost: 'write',
    served: 'local',
    params: inPath({ id: NODE_ID }),
    docs: {
      summary: 'Remove a dead node from the list of this node',
      description: `${description} The node is listed again if it returns. \`rollcall cluster remove\` keeps it out.`,
      tag: 'node',
      responses: { 200: NodeAnswerSchema },
    },
    handler: async ({ context: { registry, log }, request, params: { id } }) => {
      const forgotten = await registry.cluster.forget(id)
      if (!forgotten.ok) return forgotten
      log.info('node forgotten', { requestId: request.id, peer: id })
      registry.audit.record(onNode('forget', { id, name: id }), requestContext(request))
      return ok({ node_id: id, message: 'forgotten' })
    },
  }),
  route({
    id: 'downloadBackup',
    endpoint: 'GET /v1/admin/backup',
    access: 'admin',
    admitsScope: 'backup',
    cost: 'read',
    served: 'local',
    disabled: backupProblem(init),
    docs: {
      summary: 'Download a snapshot of the store of this node',
      description: `${description} A token with the scope backup is enough. The snapshot does not contain the node key, which never leaves the machine.`,
      tag: 'node',
      produces: 'application/octet-stream',
      responses: {},
    },
    handler: ({ context: { log }, request, reply }) => {
      log.warn('backup requested by an admin', loggedCaller(request))
      reply.type('application/octet-stream')
      return ok(Readable.from(init.backup?.() ?? [], { objectMode: false }))
    },
  }),
]
