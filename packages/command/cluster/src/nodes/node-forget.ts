import { type ClusterNode, errorSpec, RollcallError } from '@rollcall/client'
import {
  adminToken,
  type ClusterView,
  type Connection,
  clusterViews,
  type Invocation,
  withTokenOption,
} from '@rollcall/connection'
import { fail } from '@rollcall/protocol'
import { CommandError, EXIT, LocalError, type Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'
import { named } from './find-node.ts'

/**
 * `rollcall node forget`: removes a dead node from the lists of the given registries. Other nodes are not asked: each
 * member chooses its own URL, and could thus collect the admin token.
 */
export const nodeForget = (command: Command) => {
  withTokenOption(
    command.description('remove a dead node from the lists of the nodes at --registry, which is repeatable'),
  ).argument('<node>', 'name or id of the node, as shown by `node peers`')
  return async ({ terminal, connection }: Invocation, text: string): Promise<number> => {
    const token = await adminToken(connection, 'Forgetting a node')
    const { urls } = connection.registries
    const views = await terminal.progress('fetching the list of nodes', clusterViews(connection, urls))
    const nodes = [...new Map(views.flatMap((view) => view.nodes).map((node) => [node.node_id, node])).values()]
    const { node_id: id } = findDead(nodes, text)
    const failures = (
      await Promise.all(views.map((view) => forgetAt(terminal, connection, view, { id, token })))
    ).flat()
    const [first] = failures
    if (first !== undefined) {
      const { code } = first.error
      const reasons = failures.map(({ node, error }) => `${node}: ${error.message}`).join('; ')
      throw new CommandError({ code, exit: errorSpec(code).exit, message: `${text} may still be listed by ${reasons}` })
    }
    const silent = urls.filter((url) => !views.some((view) => view.url === url))
    if (silent.length > 0)
      throw new CommandError({
        code: 'unreachable',
        exit: EXIT.unreachable,
        message: `${silent.join(', ')} did not answer, and may still list ${text}`,
      })
    const names = views.map(({ self }) => self.name)
    terminal.result({
      json: { node_id: id, forgotten_by: names },
      quiet: [id],
      human: [`${text} is no longer listed by ${names.join(', ')}`],
    })
    const asked = new Set(views.map(({ self }) => self.node_id))
    const others = nodes.filter(({ node_id: other, state }) => state !== 'dead' && !asked.has(other))
    if (others.length > 0)
      terminal.note(`not asked: ${others.map(({ name }) => name).join(', ')}; pass --registry URL for each of them`)
    terminal.note('it is listed again if it returns; to keep it out, use `rollcall cluster remove`')
    return EXIT.ok
  }
}

/** Returns the error, if any. A node that does not list it has nothing to forget. */
const forgetAt = async (
  terminal: Terminal,
  connection: Connection,
  { url, self }: ClusterView,
  { id, token }: { readonly id: string; readonly token: string },
): Promise<readonly { readonly node: string; readonly error: RollcallError }[]> => {
  try {
    await terminal.change(`made ${self.name} forget the node`, connection.clientOf([url]).forgetNode(id, token))
    return []
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    return error.code === 'not_found' ? [] : [{ node: self.name, error }]
  }
}

/** @throws LocalError if no node or several match, or if the node is not dead. */
const findDead = (nodes: readonly ClusterNode[], text: string): ClusterNode => {
  const found = [...new Set([...named(nodes, text), ...nodes.filter(({ node_id: id }) => id === text)])]
  const dead = found.filter(({ state }) => state === 'dead')
  const [first] = dead
  if (first !== undefined && dead.length === 1) return first
  if (first !== undefined) {
    const ids = dead.map(({ node_id: id }) => id).join(', ')
    throw new LocalError(fail('validation_failed', `several nodes with the name ${text} are dead; pass an id: ${ids}`))
  }
  if (found.length === 0)
    throw new LocalError(fail('not_found', `no node ${text} is listed; see \`rollcall node peers\``))
  throw new LocalError(
    fail('validation_failed', `${text} is not dead; stop it first and wait until it is shown as dead`),
  )
}
