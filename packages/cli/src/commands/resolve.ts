import { randomInt } from 'node:crypto'
import type { Entity, ServiceDetail } from '@rollcall/client'
import { fail, type JsonObject, parseFqan } from '@rollcall/protocol'
import type { Command } from 'commander'
import { answerFacts } from '../credentials/developer.ts'
import { entityHealth } from '../output/health.ts'
import type { Context } from '../program/context.ts'
import { LocalError, UsageError } from '../program/failure.ts'
import { findService } from '../remote/find-service.ts'

/** `rollcall resolve`: prints the entity that a full name is bound to, or a healthy instance of a service. */
export const resolve = (command: Command) => {
  command
    .description('resolve a full name to an entity, or the name of a service to a healthy instance')
    .argument('<fqan>', 'handle/name, registry/handle/name, or the name of a service')
  return async (context: Context, text: string): Promise<undefined> => {
    const answer = await context.progress('resolving', resolved(context, text))
    context.result({ json: answer, quiet: [String(answer.entity_id)], human: answerFacts(answer) })
  }
}

const resolved = async (context: Context, text: string): Promise<JsonObject> => {
  const fqan = parseFqan(text)
  if (fqan !== undefined) return context.client().resolve(fqan)
  const service = await findService(context, text)
  if (service !== undefined) return healthyInstance(service)
  throw new UsageError(`no service has the name ${text}; a full name is handle/name or registry/handle/name`)
}

/** Chooses at random, so that the callers spread over the instances. */
const healthyInstance = ({ name, instances }: ServiceDetail): Entity => {
  const healthy = instances.filter((instance) => entityHealth(instance)?.state === 'healthy')
  const chosen = healthy[randomInt(Math.max(1, healthy.length))]
  if (chosen !== undefined) return chosen
  throw new LocalError(fail('not_found', `the service ${name} has no healthy instance; see \`rollcall info\``))
}
