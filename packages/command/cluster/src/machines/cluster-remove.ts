import type { ConfirmationJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import {
  type Connection,
  clusterKey,
  type DataOptions,
  type Invocation,
  invitationsOfKey,
  type Machine,
  readMachines,
  reportRestriction,
  type StrictOptions,
  shortPath,
  type Unmatched,
  urlOf,
  withDataOptions,
  withStrictOption,
} from '@rollcall/connection'
import type { NodeId } from '@rollcall/protocol'
import { CommandError, EXIT, shellQuote, type Terminal, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { decideAll } from '../decisions/decide.ts'
import { unknownSubjects, unmatchedOf } from '../decisions/unknown-subjects.ts'
import { findNode, NODE } from '../nodes/find-node.ts'

export interface RemovedNode {
  readonly id: NodeId
  /** The folder of the cluster key. */
  readonly folder: string
  /** Set if `cluster init` has written the files of this node into that folder. */
  readonly machine: Machine | undefined
  /** The node was invited, and has never joined. */
  readonly isUnused: boolean
  readonly unmatched: Unmatched | undefined
  readonly spread: ConfirmationJson
}

const LOGS_LEAVE =
  'its logs of calls and registrations leave with it; the other full nodes know who changed rules, tokens and teams there'

/** `rollcall cluster remove`: revokes the certificate of a node. Its peers disconnect it within seconds. */
export const clusterRemove = (command: Command) => {
  withDataOptions(command.description('remove a node from the cluster, or withdraw an invitation')).argument(
    '<node>',
    NODE,
  )
  withStrictOption(command)
  return async (
    { terminal, connection }: Invocation,
    text: string,
    options: DataOptions & StrictOptions,
  ): Promise<number> => {
    const { id, machine, folder, isUnused, unmatched, spread } = await removeNode(terminal, connection, text, options)
    const removed = isUnused ? `withdrew the invitation of ${id}` : `removed ${id} from the cluster`
    const again = machine
      ? `stop it there with \`docker compose down\`, and run \`rollcall cluster init ${shellQuote(shortPath(folder))}\`; to replace it, add --node ${new URL(urlOf(machine)).host}`
      : `to admit it again: rollcall cluster invite ${id}${options.data ? ` --data ${options.data}` : ''}`
    return reportRestriction(terminal, options, {
      unmatched,
      spread,
      json: { removed: [id] },
      quiet: [id],
      human: [unmatched ? `${unmatched.message}; an invitation for it no longer counts` : removed],
      notes: [...(isUnused ? [] : [LOGS_LEAVE]), again],
    })
  }
}

/** @param text the id or name of the node, or the host of its machine. */
export const removeNode = async (
  terminal: Terminal,
  connection: Connection,
  text: string,
  options: DataOptions,
): Promise<RemovedNode> => {
  await clusterKey(connection, options)
  const { folder, listed } = await invitationsOfKey(connection, options)
  const invited = listed.map(({ nodeId }) => nodeId)
  const machines = readMachines(folder)?.machines ?? []
  const id =
    machines.find(({ name, host }) => [name, host].includes(text.toLowerCase()))?.nodeId ??
    (await findNode(terminal, connection, text))
  const machine = machines.find(({ nodeId }) => nodeId === id)
  if (machine !== undefined && machines.length === 1)
    throw new UsageError(
      `${machine.name} is the only machine, and has the only copy of the data. Add another first, or if it is lost, use \`rollcall cluster init --restore\`.`,
    )
  const strangers = await unknownSubjects(connection, [id])
  const isUnused = invited.includes(id) && strangers.unknown.length > 0
  const unmatched = invited.includes(id) ? undefined : unmatchedOf(strangers)
  const done = (): string => `stored the removal of ${text}`
  const spread = await decideAll(terminal, connection, options, { kind: 'remove', subjects: [id] }, done).catch(
    (error: unknown) => {
      if (machine === undefined || !(error instanceof RollcallError) || error.code !== 'unreachable') throw error
      const remedy = `A removal needs a node that runs. If no machine has ever started, delete ${folder}, and begin again.`
      throw new CommandError({ code: error.code, exit: EXIT.unreachable, message: error.message, remedy })
    },
  )
  if (machine !== undefined) await (await import('./change-folder.ts')).dropMachine(terminal, folder, machine)
  return { id, machine, folder, isUnused, unmatched, spread }
}
