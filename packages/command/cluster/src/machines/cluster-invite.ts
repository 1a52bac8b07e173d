import { dirname } from 'node:path'
import { type DataOptions, type Invocation, readMachines, withClusterKey, withDataOptions } from '@rollcall/connection'
import { isUnspecified, parseNodeId, type Result } from '@rollcall/protocol'
import { collect, UsageError, withVariables } from '@rollcall/terminal'
import type { Command } from 'commander'

interface Options extends DataOptions {
  readonly address?: readonly string[]
  readonly note: string
}

/** `rollcall cluster invite`: prints an invitation with which a new node joins the cluster. */
export const clusterInvite = (command: Command) => {
  withDataOptions(command.description('create an invitation for a new node'))
    .argument('[node-id]', 'id of an existing node (default: the invitation creates a new node key)')
    .option(
      '--address <host>',
      'address of this node for the new one: HOST, HOST:PORT (default: the port at which it listens) or a multiaddr; repeatable',
      collect,
    )
    .option('--note <text>', 'whom it is for; `cluster invitations` shows it until the node has joined', '')
  return async (
    { terminal, connection }: Invocation,
    nodeId: string | undefined,
    options: Options,
  ): Promise<undefined> => {
    const id = nodeId === undefined ? undefined : parseNodeId(nodeId)
    if (nodeId !== undefined && id === undefined) throw new UsageError(`invalid node id ${nodeId}: expected 12D3KooW…`)
    const invited = await withClusterKey(
      connection,
      options,
      async (given, { clusterKeyFile, invite, listInvitation, parseMultiaddr, withActualListen }) => {
        const isChosen = options.set?.some((one) => /^\s*mesh\.listen\s*=/.test(one))
        const config = isChosen ? given : await withActualListen(given)
        const [, port = ''] = /\/tcp\/(\d+)/.exec(config.mesh.listen) ?? []
        const folder = dirname(clusterKeyFile(config).path)
        const hosts = options.address ?? readMachines(folder)?.machines.map(({ host }) => host)
        const addresses = hosts?.map((address) => reachable(parseMultiaddr(address, Number(port))))
        const nowMs = Date.now()
        const made = await invite(config, { ...(id && { nodeId: id }), ...(addresses && { addresses }), nowMs })
        // Kubernetes mounts the key read-only.
        await listInvitation(folder, { ...made, nowMs, note: options.note }).catch(({ message }: Error) =>
          terminal.warn(`\`cluster invitations\` will not list this one, so note its id ${made.nodeId}: ${message}`),
        )
        return made
      },
    )
    await terminal.secret({
      json: { node_id: invited.nodeId, invitation: invited.invitation, addresses: invited.addresses },
      quiet: [invited.invitation],
      human: [invited.invitation],
    })
    terminal.note(
      `start the new node with: ${withVariables({ ROLLCALL_JOIN: 'INVITATION' }, 'rollcall node start --address ITS-HOST-NAME')}`,
    )
    terminal.note(
      'it follows the policy of `rollcall cluster apply`; without one, give it the settings of the other nodes with --config',
    )
    terminal.note(`it connects to ${invited.addresses.join(' or ')}; pass --address if that is unreachable from there`)
    if (id === undefined) terminal.note('the invitation contains the private key of the new node: keep it secret')
  }
}

const reachable = (address: Result<string>): string => {
  if (!address.ok) throw new UsageError(`invalid --address: ${address.message}`)
  const [, , host = '', , port] = address.value.split('/')
  if (isUnspecified(host) || port === '0')
    throw new UsageError(`invalid --address: no node can connect to ${address.value}`)
  return address.value
}
