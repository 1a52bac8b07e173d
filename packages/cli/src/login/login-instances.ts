/** Finds the instances that a person has registered with a login. Their heartbeats need no login, so they go on getting requests. */
import { counted } from '../output/counted.ts'
import type { Context } from '../program/context.ts'
import { CommandError, EXIT } from '../program/failure.ts'
import { fullName, readChanges } from '../remote/changes.ts'

const NAMED_MAX = 20

/** @throws CommandError if there are some. */
export const requireNoInstances = async (context: Context, subject: string, token: string): Promise<void> => {
  const { changes } = await readChanges(context, { registered_by: subject, limit: '1000' }, token)
  const instances = [...new Map(changes.map((one) => [one.subject, fullName(one)]))]
  if (instances.length === 0) return
  const named = instances.slice(0, NAMED_MAX)
  const names = [...new Set(named.map(([, name]) => name))].join(', ')
  throw new CommandError({
    code: 'instances_left',
    exit: EXIT.failed,
    message: `${counted(instances.length, 'instance')} that the person registered can still get requests (${names})`,
    remedy: `Run \`rollcall remove ${named.map(([id]) => id).join(' ')}\` with the cluster key and repeat this command, or else say --keep-instances.`,
  })
}
