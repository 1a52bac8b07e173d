/** Sends the same request to every node of the cluster and compares the answers. */
import { type ClusterNode, type RollcallClient, RollcallError } from '@rollcall/client'
import type { Terminal } from '@rollcall/terminal'
import type { Connection } from '../connection.ts'
import { clusterViews, howToName } from './cluster-views.ts'

export interface NodeAnswer<T> {
  readonly node: string
  readonly url: string
  readonly answer: T | undefined
  /** Set if there is no answer. */
  readonly error: RollcallError | undefined
}

/**
 * Returns one answer per node, in the order of the cluster's list. Uses the given registry URLs where they lead to a
 * node: its public URL may be valid only inside of a container network. Never send a secret: each node chooses its own
 * URL. @throws RollcallError if the list cannot be fetched.
 */
export const askAll = async <T>(
  terminal: Terminal,
  connection: Connection,
  ask: (client: RollcallClient) => Promise<T>,
): Promise<readonly NodeAnswer<T>[]> => {
  const views = await terminal.progress(
    'fetching the list of nodes',
    clusterViews(connection, connection.registries.urls),
  )
  const nodes = views[0]?.nodes ?? []
  const urlOf = ({ node_id: id, url }: ClusterNode): string => views.find(({ self }) => self.node_id === id)?.url ?? url
  const asked = Promise.all(nodes.map((node) => askOne(connection, { node: node.name, url: urlOf(node) }, ask)))
  const answers = await terminal.progress(`querying ${nodes.length} nodes`, asked)
  warnOfWithheldToken(terminal, connection, answers)
  return answers
}

const warnOfWithheldToken = (
  terminal: Terminal,
  connection: Connection,
  answers: readonly NodeAnswer<unknown>[],
): void => {
  const named = connection.registries.urls
  const others = answers
    .filter(({ url, error }) => error?.details?.scope !== undefined && !named.includes(url))
    .map(({ url }) => url)
  if (others.length > 0 && connection.hasTokenOrLogin)
    terminal.warn(`the token goes only to registries that you name: ${howToName(connection, [...named, ...others])}`)
}

const askOne = async <T>(
  connection: Connection,
  found: { readonly node: string; readonly url: string },
  ask: (client: RollcallClient) => Promise<T>,
): Promise<NodeAnswer<T>> => {
  const { node, url } = found
  if (url === '') {
    const error = new RollcallError('unreachable', `${node} has no public URL (http.public_url)`)
    return { ...found, answer: undefined, error }
  }
  try {
    return { ...found, answer: await ask(connection.clientOf([url])), error: undefined }
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    return { ...found, answer: undefined, error }
  }
}

/** Summarizes in one sentence if the nodes agree. A node without an answer counts as disagreement. */
export const agreement = <T>(
  answers: readonly NodeAnswer<T>[],
  viewOf: (answer: NodeAnswer<T>) => string,
): { readonly agree: boolean; readonly sentence: string } => {
  const answered = answers.filter(({ answer, error }) => answer !== undefined || error?.http !== undefined)
  const unanswered = answers.filter((one) => !answered.includes(one)).map(({ node }) => node)
  const views = new Map<string, string[]>()
  for (const one of answered) views.set(viewOf(one), [...(views.get(viewOf(one)) ?? []), one.node])
  const missing = unanswered.length === 0 ? '' : `; no answer from ${unanswered.join(', ')}`
  if (answered.length === 0) return { agree: false, sentence: `no node answered${missing}` }
  if (views.size > 1) {
    const sides = [...views.values()].map((nodes) => nodes.join(', '))
    return { agree: false, sentence: `the nodes disagree: ${sides.join(' versus ')}${missing}` }
  }
  const all = answered.length === 1 ? 'one node answered' : `${answered.length} nodes agree`
  return { agree: unanswered.length === 0, sentence: `${all}${missing}` }
}
