/** Collects the audit heads that the nodes of a cluster remember of each other. */
import { type ClusterNode, type RollcallClient, RollcallError } from '@rollcall/client'
import type { ClusterView } from '@rollcall/connection'
import { GENESIS, type WitnessedHead } from '@rollcall/core'
import { keptHeadsAt, provenHead } from './kept-heads.ts'
import { readHead } from './read-link.ts'
import type { Witness } from './walk.ts'

export type ClientOf = (urls: readonly string[]) => RollcallClient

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
  /** Fetches the older heads that they have kept. @throws RollcallError */
  readonly keptHeadsOf: (nodeId: string) => Promise<readonly WitnessedHead[]>
  /** Says for each other node why it is no witness of the node's chain, and what to do. */
  readonly adviceOf: (nodeId: string) => readonly string[]
  /** Says why the node that announces this URL could not be asked, and what to do. */
  readonly obstacleAt: (url: string) => string | undefined
}

/**
 * Fetches the cluster view of the given URLs and of every node in those views. Skips nodes that do not answer. @throws
 * RollcallError if none of the given URLs answers.
 */
export const collectWitnesses = async (
  clientOf: ClientOf,
  urls: readonly string[],
  howToName: (urls: readonly string[]) => string,
): Promise<Witnesses> => {
  const answered = (await Promise.all(urls.map((url) => viewAt(clientOf, url)))).filter(isView)
  if (answered.length === 0) await clientOf(urls).cluster()
  // A restarted node knows no URL of a member that is away, but another node may.
  const listed = answered.flatMap(({ nodes }) => nodes).sort((a, b) => Number(a.url !== '') - Number(b.url !== ''))
  const members = [...new Map(listed.map((node) => [node.node_id, node])).values()]
  const asked = new Set(answered.map(({ self }) => self.node_id))
  const others = await Promise.all(
    members
      .filter(({ node_id }) => !asked.has(node_id))
      .map(async (node) => ({ node, answer: node.url === '' ? undefined : await viewAt(clientOf, node.url) })),
  )
  const found = [...others.map(({ answer }) => answer).filter(isView), ...answered]
  // A URL that the user has named replaces an announced one.
  const byId = new Map([...answered, ...found].map((view) => [view.self.node_id, view]))
  const views = await Promise.all([...byId.values()].map(withProvenHeads))
  const toName = [...urls, ...others.filter(({ answer }) => needsToken(answer)).map(({ node }) => node.url)]
  const absent = others
    .filter(({ node }) => !byId.has(node.node_id))
    .map(({ node, answer }) => ({ ...node, obstacle: obstacleOf(node, answer, howToName(toName)) }))
  const unanswered = absent.filter(({ url }) => url !== '').map(({ name, url }) => ({ node: name, url }))
  return {
    places: [
      ...views.map(({ self, url }) => ({ node: self.name, url })),
      ...new Map(unanswered.map((place) => [place.url, place])).values(),
    ],
    witnessesOf: (nodeId) => views.flatMap((view) => rememberedHead(view, nodeId)),
    keptHeadsOf: async (nodeId) => {
      const witnesses = views.filter(({ self }) => self.node_id !== nodeId)
      return (
        await Promise.all(witnesses.map(({ self, url }) => keptHeadsAt(clientOf([url]), self.name, nodeId)))
      ).flat()
    },
    adviceOf: (nodeId) => {
      const advice = [
        ...absent.filter(({ node_id }) => node_id !== nodeId).map(({ obstacle }) => obstacle),
        ...views.filter(({ self }) => self.node_id !== nodeId).map(({ self }) => withoutHead(self)),
      ]
      return advice.length > 0 ? advice : [ALONE]
    },
    obstacleAt: (url) => absent.find((node) => node.url === url)?.obstacle,
  }
}

const ALONE = 'the cluster has no other node: add one with `rollcall cluster invite`'
const NAME_IT = 'pass --registry for each node, with a URL at which it answers'

const withoutHead = ({ name }: ClusterNode): string =>
  `${name} remembers no signed head among the stored links: check in \`rollcall node status\` that both are connected, and repeat in a minute`

const needsToken = (answer: Answer): boolean => answer instanceof RollcallError && answer.details?.scope !== undefined

const obstacleOf = ({ name, url }: ClusterNode, answer: Answer, howToSendToken: string): string => {
  if (url === '') return `${name} has announced no URL: start it, or ${NAME_IT}`
  if (isView(answer)) return `${name} announces ${url}, where ${answer.self.name} answers: ${NAME_IT}`
  if (needsToken(answer)) return `${name} needs a token, which goes only to URLs that you name: ${howToSendToken}`
  return `${name} does not answer at ${url}: start it. If it is running, ${NAME_IT}, or run the command in the network of the nodes`
}

type Answer = ClusterView | RollcallError | undefined

const isView = (answer: Answer): answer is ClusterView => answer !== undefined && !(answer instanceof RollcallError)

const viewAt = async (clientOf: ClientOf, url: string): Promise<Answer> => {
  try {
    const { nodes } = await clientOf([url]).cluster()
    const self = nodes.find((node) => node.self === true)
    return self && { url, self, nodes }
  } catch (error) {
    if (error instanceof RollcallError) return error
    throw error
  }
}

const withProvenHeads = async (view: ClusterView): Promise<ClusterView> => ({
  ...view,
  nodes: (await Promise.all(view.nodes.map(withProvenHead))).flat(),
})

const withProvenHead = async (node: ClusterNode): Promise<readonly ClusterNode[]> =>
  node.audit === null || (await provenHead(node.node_id, node.audit)) ? [node] : []

const rememberedHead = ({ self, nodes }: ClusterView, nodeId: string): readonly Witness[] => {
  if (self.node_id === nodeId) return []
  const node = nodes.find(({ node_id }) => node_id === nodeId)
  // Nodes store no head of an empty chain. One that hears the node and has none has seen no link.
  const head = node?.audit === null && node.connected ? GENESIS : readHead(node?.audit)
  return head === undefined ? [] : [{ node: self.name, head }]
}
