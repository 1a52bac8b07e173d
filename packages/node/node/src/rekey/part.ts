/** Answers `GET /v1/cluster/control`, and tells peers which tokens only this node accepts. */
import type { ClusterNodeView, Control } from '@rollcall/core'
import { field, inQuery } from '@rollcall/http'
import { type Host, type Part, route } from '@rollcall/module'
import { base64, compareText, fromUtf8, ok, utf8 } from '@rollcall/protocol'
import { adminTokenFile, listTokens } from '../admin-tokens.ts'
import type { ControlJson, ControlPage, OwnToken } from './review.ts'

const PAGE_BYTES = 4 * 1024 * 1024
const ASKING = { timeoutMs: 5_000, maxResponseBytes: 2 * 1024 * 1024 }

export const createPart = ({ config, peers, log }: Host<readonly []>): Part => {
  const ownTokens = (): readonly OwnToken[] =>
    listTokens(adminTokenFile(config)).map(({ id, scope, createdAt, note }) => ({ id, scope, createdAt, note }))
  const tokensAt = async ({ id, self }: ClusterNodeView): Promise<readonly OwnToken[] | undefined> => {
    try {
      return self ? ownTokens() : JSON.parse(fromUtf8(await peers.request(id, new Uint8Array(), ASKING)) ?? '')
    } catch (error) {
      log.debug('a node did not tell its own tokens', { node: id, error })
      return undefined
    }
  }
  const controlRoute = route({
    id: 'getControl',
    endpoint: 'GET /v1/cluster/control',
    access: 'admin',
    admitsClusterKey: true,
    cost: 'read',
    served: 'local',
    query: inQuery({ after: field.text(64, { description: 'The `next` of the page before.' }) }),
    // Only the command of the same version reads it.
    docs: 'unlisted',
    handler: async ({ context: { registry }, query: { after } }) => {
      const control = registry.cluster.control()
      if (!control.ok) return control
      const page = { version: registry.rules.version, ...pageOf(control.value, after) }
      if (after !== '') return ok<ControlPage>(page)
      const { nodes, reasons } = registry.cluster.view()
      const described = nodes.map(async (node) => {
        const { id, name, mode, self, connected } = node
        return { id, name, mode, self, connected, own_tokens: await tokensAt(node) }
      })
      return ok<ControlJson>({
        ...page,
        cluster_key: base64(control.value.clusterKey),
        nodes: await Promise.all(described),
        doubts: [...new Set([...control.value.doubts, ...reasons])],
        arrivals_ms: Object.fromEntries(await control.value.arrivalsMs()),
      })
    },
  })
  return { routes: [controlRoute], answer: () => utf8(JSON.stringify(ownTokens())) }
}

const pageOf = ({ decisions, rules }: Control, after: string): Omit<ControlPage, 'version'> => {
  const rest = [...decisions, ...rules]
    .filter(({ id }) => id > after)
    .sort((one, other) => compareText(one.id, other.id))
  const page = { decisions: [] as string[], rules: [] as string[] }
  let bytes = 0
  for (const item of rest) {
    page['payload' in item ? 'decisions' : 'rules'].push(base64(item.bytes))
    bytes += item.bytes.length
    if (bytes > PAGE_BYTES) return { ...page, next: item.id }
  }
  return page
}
