/** `GET /v1/cluster/policy` shows the policy of the cluster beside the settings of each node. A decision changes it (P7). */
import { ClusterPolicySchema } from '@rollcall/answers'
import { isoTime } from '@rollcall/http'
import { confirmationJson } from '@rollcall/module'
import { fail, formatPolicySettings, ok } from '@rollcall/protocol'
import { type Route, route } from '../route.ts'

export const policyRoute: Route = route({
  id: 'getPolicy',
  endpoint: 'GET /v1/cluster/policy',
  access: 'admin',
  admitsClusterKey: true,
  admitsScope: 'check',
  cost: 'read',
  served: 'local',
  needsReady: true,
  docs: {
    summary: 'Show the policy of the cluster, and what the own file of each node says',
    description: 'Requires an admin, the scope check or the cluster key, and a full node.',
    tag: 'node',
    responses: { 200: ClusterPolicySchema },
  },
  handler: async ({ context }) => {
    const { cluster } = context.registry
    if (cluster.self().mode === 'edge')
      return fail('forbidden', 'an edge node changes no policy; send this request to a full node', { mode: 'edge' })
    const [nodes, confirmation] = await Promise.all([cluster.policy.ofNodes(), cluster.confirmation()])
    return ok({
      applied: cluster.policy.current.applied.map(({ id, issuedAtMs, settings }) => ({
        id,
        at: isoTime(issuedAtMs),
        settings: formatPolicySettings(settings),
      })),
      nodes: nodes.map(({ name, own }) => ({
        name,
        settings: own && formatPolicySettings(own.settings),
        unset: own?.unset,
        keys_in_files: own?.keysInFiles ?? [],
      })),
      ...confirmationJson(confirmation),
    })
  },
})
