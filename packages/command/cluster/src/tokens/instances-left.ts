/** Finds the instances that a login or a node's token has registered. Their heartbeats need neither, so they go on getting requests. */

import type { Connection } from '@rollcall/connection'
import { CommandError, counted, EXIT } from '@rollcall/terminal'
import { fullName, readChanges } from '../logs/changes.ts'

const NAMED_MAX = 20

/** @param token an admin's. @throws CommandError if there are some. */
export const requireNoInstances = async (
  connection: Connection,
  subject: string,
  token: string,
  urls?: readonly string[],
): Promise<void> => {
  const { changes } = await readChanges(connection, { registered_by: subject, limit: '1000' }, token, urls)
  const instances = [...new Map(changes.map((one) => [one.subject, fullName(one)]))]
  if (instances.length === 0) return
  const named = instances.slice(0, NAMED_MAX)
  const names = [...new Set(named.map(([, name]) => name))].join(', ')
  const further = instances.length > named.length ? ` \`rollcall ls\` shows the others.` : ''
  throw new CommandError({
    code: 'instances_left',
    exit: EXIT.failed,
    message: `${counted(instances.length, 'instance')} registered with it can still get requests (${names})`,
    remedy: `Run \`rollcall remove ${named.map(([id]) => id).join(' ')}\` with the cluster key, or else say --keep-instances.${further}`,
  })
}
