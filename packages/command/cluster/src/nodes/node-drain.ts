import { adminToken, type Invocation, withTokenOption } from '@rollcall/connection'
import { EXIT } from '@rollcall/terminal'
import type { Command } from 'commander'

interface DrainOptions {
  readonly undo?: true
}

/** `rollcall node drain`: prepares a node for shutdown. It moves its sessions to other nodes and rejects writes. */
export const nodeDrain = (command: Command) => {
  withTokenOption(
    command.description('move the sessions of a node to other nodes and reject new writes, before a shutdown'),
  ).option('--undo', 'accept sessions and writes again')
  return async ({ terminal, connection }: Invocation, options: DrainOptions): Promise<number> => {
    const token = await adminToken(connection, 'Draining')
    // No fallbacks: they would drain another node.
    const registry = connection.registries.urls.slice(0, 1)
    const client = connection.clientOf(registry)
    if (options.undo === true) {
      const answer = await terminal.change(`ended the drain of ${registry.join()}`, client.undoDrain(token))
      terminal.result({
        json: answer,
        quiet: ['accepting'],
        human: [`${registry.join()} accepts sessions and writes again`],
      })
      return EXIT.ok
    }
    const answer = await terminal.change(`drained ${registry.join()}`, client.drain(token))
    terminal.result({
      json: answer,
      quiet: ['draining'],
      human: [`${registry.join()} is draining: its sessions move to other nodes`],
    })
    return EXIT.ok
  }
}
