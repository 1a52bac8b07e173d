import type { Fqan } from '@rollcall/protocol'
import type { Command } from 'commander'
import { answerFacts, fullName } from '../credentials/developer.ts'
import type { Context } from '../program/context.ts'

/** `rollcall resolve`: prints the entity that a full name is bound to. */
export const resolve = (command: Command) => {
  command
    .description('resolve a full name to an entity')
    .argument('<fqan>', 'handle/name, or registry/handle/name', fullName)
  return async (context: Context, fqan: Fqan): Promise<undefined> => {
    const answer = await context.progress('resolving', context.client().resolve(fqan))
    context.result({ json: answer, quiet: [String(answer.entity_id)], human: answerFacts(answer) })
  }
}
