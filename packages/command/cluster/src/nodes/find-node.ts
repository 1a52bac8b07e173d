/** Finds the node that an argument names: by id, by the start of an id, or by name. */

import type { Connection } from '@rollcall/connection'
import { foldText, type NodeId, parseNodeId } from '@rollcall/protocol'
import { CommandError, EXIT, type Terminal, UsageError } from '@rollcall/terminal'

/** Description of an argument that names a node. */
export const NODE = 'name, id or unique start of the id, as shown by `node peers`'

/** All ids of nodes begin with these characters. */
const ID_START = '12D3KooW'

/** Returns the id of the node that `text` names. A complete id needs no request. */
export const findNode = async (terminal: Terminal, connection: Connection, text: string): Promise<NodeId> => {
  const id = parseNodeId(text)
  if (id !== undefined) return id
  const { nodes } = await terminal.progress('fetching the list of nodes', connection.client().cluster())
  const isStart = text.length > ID_START.length && text.startsWith(ID_START)
  const found = [
    ...new Set([...named(nodes, text), ...nodes.filter(({ node_id }) => isStart && node_id.startsWith(text))]),
  ]
  const ids = found.map(({ node_id }) => node_id)
  if (ids.length > 1) throw new UsageError(`several nodes match ${text}; pass an id: ${ids.join(', ')}`)
  const only = parseNodeId(ids[0] ?? '')
  if (only !== undefined) return only
  throw new CommandError({
    code: 'not_found',
    exit: EXIT.notFound,
    message: `no node has the name or id ${text}; see \`rollcall node peers\``,
  })
}

/** Returns the nodes with exactly this name, or else those whose name compares alike. */
export const named = <T extends { readonly name: string }>(nodes: readonly T[], text: string): readonly T[] => {
  const exact = nodes.filter(({ name }) => name === text)
  return exact.length > 0 ? exact : nodes.filter(({ name }) => foldText(name) === foldText(text))
}
