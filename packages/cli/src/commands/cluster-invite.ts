import { parseNodeId } from '@rollcall/protocol'
import type { Command } from 'commander'
import { withClusterKey } from '../credentials/cluster-key.ts'
import { type DataOptions, withDataOptions } from '../local/data-folder.ts'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { collect } from '../program/options.ts'

interface Options extends DataOptions {
  readonly address?: readonly string[]
}

/** `rollcall cluster invite`: prints an invitation with which a new node joins the cluster. */
export const clusterInvite = (command: Command) => {
  withDataOptions(command.description('create an invitation for a new node'))
    .argument('[node-id]', 'id of an existing node (default: the invitation creates a new node key)')
    .option(
      '--address <host>',
      'address of this node for the new one: HOST, HOST:PORT (default: port of mesh.listen) or a multiaddr; repeatable',
      collect,
    )
  return async (context: Context, nodeId: string | undefined, options: Options): Promise<undefined> => {
    const id = nodeId === undefined ? undefined : parseNodeId(nodeId)
    if (nodeId !== undefined && id === undefined) throw new UsageError(`invalid node id ${nodeId}: expected 12D3KooW…`)
    const invited = await withClusterKey(context, options, (config, { invite, isMultiaddr }) => {
      const [, port = ''] = /\/tcp\/(\d+)/.exec(config.mesh.listen) ?? []
      const addresses = options.address?.map((address) => multiaddrOf(address, port))
      const malformed = addresses?.find((address) => !isMultiaddr(address))
      if (malformed !== undefined)
        throw new UsageError(`invalid --address ${malformed}: expected a WebSocket multiaddr`)
      return invite(config, { ...(id && { nodeId: id }), ...(addresses && { addresses }), nowMs: context.nowMs() })
    })
    context.result({
      json: { node_id: invited.nodeId, invitation: invited.invitation, addresses: invited.addresses },
      quiet: [invited.invitation],
      human: [invited.invitation],
    })
    context.note('start the new node with: ROLLCALL_JOIN=INVITATION rollcall node start')
    context.note(`it connects to ${invited.addresses.join(' or ')}; pass --address if that is unreachable from there`)
    if (id === undefined) context.note('the invitation contains the private key of the new node: keep it secret')
  }
}

const multiaddrOf = (text: string, defaultPort: string): string => {
  if (text.startsWith('/')) return text
  const [, host = '', port = defaultPort] = /^([^:/\s]+)(?::(\d+))?$/.exec(text) ?? []
  if (host === '') throw new UsageError(`invalid --address ${text}: expected HOST, HOST:PORT or a multiaddr`)
  return `/${/^[\d.]+$/.test(host) ? 'ip4' : 'dns4'}/${host}/tcp/${port}/ws`
}
