import type { Command } from 'commander'
import { adminToken, withTokenOption } from '../credentials/admin-token.ts'
import type { Context } from '../program/context.ts'
import { EXIT } from '../program/failure.ts'

interface DrainOptions {
  readonly undo?: true
}

/** `rollcall node drain`: prepares a node for shutdown. It moves its sessions to other nodes and rejects writes. */
export const nodeDrain = (command: Command) => {
  withTokenOption(
    command.description('move the sessions of a node to other nodes and reject new writes, before a shutdown'),
  ).option('--undo', 'accept sessions and writes again')
  return async (context: Context, options: DrainOptions): Promise<number> => {
    const token = await adminToken(context, 'Draining')
    // No fallbacks: they would drain another node.
    const registry = context.registries.urls.slice(0, 1)
    const client = context.clientOf(registry)
    if (options.undo === true) {
      const answer = await context.change(`ended the drain of ${registry.join()}`, client.undoDrain(token))
      context.result({
        json: answer,
        quiet: ['accepting'],
        human: [`${registry.join()} accepts sessions and writes again`],
      })
      return EXIT.ok
    }
    const answer = await context.change(`drained ${registry.join()}`, client.drain(token))
    context.result({
      json: answer,
      quiet: ['draining'],
      human: [`${registry.join()} is draining: its sessions move to other nodes`],
    })
    return EXIT.ok
  }
}
