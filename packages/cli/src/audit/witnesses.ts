/** Collects the audit heads that the nodes of a cluster remember of each other. */
import type { ClusterNode } from '@rollcall/client'
import { NativeVerifier } from '@rollcall/identity/node'
import { auditHeadCheck, parseNodeId } from '@rollcall/protocol'
import type { Context } from '../program/context.ts'
import { type ClusterView, clusterViews, viewFrom } from '../remote/cluster-views.ts'
import { readHead, readSignedHead } from './read-link.ts'
import type { Witness } from './walk.ts'

/** Node of the cluster with a URL that is reachable from here. */
export interface Place {
  readonly node: string
  readonly url: string
}

export interface Witnesses {
  /** All known nodes with a URL. */
  readonly places: readonly Place[]
  /** Returns the heads that other nodes remember of the node's chain. */
  readonly witnessesOf: (nodeId: string) => readonly Witness[]
}

/**
 * Fetches the cluster view of the given URLs and of every node in those views. Skips nodes that do not answer. @throws
 * RollcallError if none of the given URLs answers.
 */
export const collectWitnesses = async (context: Context, urls: readonly string[]): Promise<Witnesses> => {
  const answered = await clusterViews(context, urls)
  const asked = new Set(answered.map(({ self }) => self.node_id))
  const others = answered.flatMap(({ nodes }) => nodes).filter(({ node_id, url }) => !asked.has(node_id) && url !== '')
  const unasked = [...new Map(others.map((node) => [node.node_id, node.url])).values()]
  const more = await Promise.all(unasked.map((url) => viewFrom(context, url)))
  const found = [...answered, ...more.filter((view) => view !== undefined)]
  const views = await Promise.all(found.map(withProvenHeads))
  const byId = new Map(views.map((view) => [view.self.node_id, view]))
  const unanswered = others.filter(({ node_id }) => !byId.has(node_id)).map(({ name, url }) => ({ node: name, url }))
  return {
    places: [
      ...[...byId.values()].map(({ self, url }) => ({ node: self.name, url })),
      ...new Map(unanswered.map((place) => [place.url, place])).values(),
    ],
    witnessesOf: (nodeId) => [...byId.values()].flatMap((view) => rememberedHead(view, nodeId)),
  }
}

const verifier = new NativeVerifier()

const withProvenHeads = async (view: ClusterView): Promise<ClusterView> => ({
  ...view,
  nodes: await Promise.all(view.nodes.map(withProvenHead)),
})

/** Removes the audit head of `node` unless that node signed it: other nodes could forge it. */
const withProvenHead = async (node: ClusterNode): Promise<ClusterNode> => {
  const [id, head] = [parseNodeId(node.node_id), readSignedHead(node.audit)]
  if (id === undefined || head === undefined) return { ...node, audit: null }
  const { publicKey, messages, signature } = auditHeadCheck(head, id)
  const answers = await Promise.all(messages.map((message) => verifier.verify(publicKey, message, signature)))
  return answers.includes(true) ? node : { ...node, audit: null }
}

const rememberedHead = ({ self, nodes }: ClusterView, nodeId: string): readonly Witness[] => {
  if (self.node_id === nodeId) return []
  const head = readHead(nodes.find((node) => node.node_id === nodeId)?.audit)
  return head === undefined ? [] : [{ node: self.name, head }]
}
