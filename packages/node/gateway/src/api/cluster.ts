/**
 * `GET /v1/cluster` lists the nodes of the cluster, `GET /v1/cluster/differences` the entities on which they differ. `GET /v1/info` describes this node and its settings.
 */

import { AnyObject, ClusterSchema, ComparisonSchema } from '@rollcall/answers'
import { isLoopbackAddress, isLoopbackHost } from '@rollcall/http'
import { ok } from '@rollcall/protocol'
import type { FastifyRequest } from 'fastify'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { registryId } from '../views/entity-view.ts'
import { clusterJson, comparisonJson, registeredOn } from '../views/node-view.ts'

export const clusterRoutes: readonly Route[] = [
  route({
    id: 'getCluster',
    endpoint: 'GET /v1/cluster',
    access: 'everyone',
    admitsScope: 'check',
    cost: 'read',
    served: 'local',
    docs: {
      summary: 'List all nodes and report whether their data has converged',
      tag: 'node',
      responses: { 200: ClusterSchema },
    },
    handler: ({ context }) => ok(clusterJson(context.registry.cluster)),
  }),
  route({
    id: 'listDifferences',
    endpoint: 'GET /v1/cluster/differences',
    access: 'everyone',
    cost: 'read',
    served: 'forwarded',
    docs: {
      summary: 'List entities on which the nodes differ',
      description:
        'Compares this node with up to 16 connected ones: the records of all entities and developers, and the status of the 50 entities whose status changed last. Lists at most 50 different records. Changes that reach the other nodes within a second do not count as differences.',
      tag: 'node',
      responses: { 200: ComparisonSchema },
    },
    handler: async ({ context }) => ok(comparisonJson(await context.registry.cluster.compare())),
  }),
  route({
    id: 'getInfo',
    endpoint: 'GET /v1/info',
    isOfZynd: true,
    access: 'everyone',
    cost: 'read',
    served: 'local',
    docs: { summary: 'Describe this node', tag: 'node', responses: { 200: AnyObject } },
    handler: ({ context, request }) => ok(infoJson(context, request)),
  }),
]

const infoJson = (context: GatewayContext, request: FastifyRequest): object => {
  const { registry, info } = context
  const onboarding = onboardingOf(context, request)
  const node = registry.cluster.self()
  return {
    registry_id: registryId(registry.cluster.nodeId),
    node_id: registry.cluster.nodeId,
    name: info.name,
    version: info.version,
    url: info.url,
    mode: node.mode,
    developer_onboarding: onboarding,
    onboarding_mode: onboarding.mode,
    entity_count: registeredOn(node),
    peer_count: registry.cluster.view().nodes.length - 1,
    zynd_signatures: context.settings.security.zyndSignatures,
    mcp: context.settings.http.mcp,
    heartbeat: {
      interval_seconds: context.settings.heartbeat.intervalSeconds,
      inactive_threshold_seconds: context.settings.heartbeat.inactiveThresholdSeconds,
      max_clock_skew_seconds: context.settings.heartbeat.maxClockSkewSeconds,
    },
  }
}

/**
 * Returns the onboarding fields of `GET /v1/info`. `zynd auth login` creates a key only if onboarding is `restricted`
 * and has a URL. Developers with their own keys are accepted in both modes (zynd-wire.md §4.4).
 */
const onboardingOf = ({ settings, info }: GatewayContext, request: FastifyRequest) => {
  const base = mappedOrigin(request, info.url) ?? info.url
  const url = settings.onboarding.authUrl === '' && base !== '' ? `${base}/onboard` : settings.onboarding.authUrl
  return settings.onboarding.mode === 'open' || url === ''
    ? { mode: 'open' as const }
    : { mode: 'restricted' as const, auth_url: url }
}

/**
 * Returns the origin that the caller used, if it is a port of the caller's machine mapped into a container. The public
 * URL then holds a host name of the container network, which the caller's browser cannot resolve. With an https URL,
 * the request comes from a reverse proxy, whose Host header names its own way to the node.
 */
const mappedOrigin = (request: FastifyRequest, publicUrl: string): string | undefined => {
  const { host = '', forwarded, 'x-forwarded-for': forwardedFor } = request.headers
  const isForwarded = publicUrl.startsWith('https:') || forwarded !== undefined || forwardedFor !== undefined
  const isMapped = isLoopbackHost(host) && !isLoopbackAddress(request.callerAddress)
  return isMapped && !isForwarded ? `http://${host}` : undefined
}
