import {
  adminClient,
  adminToken,
  type DataOptions,
  type Invocation,
  invitationsOfKey,
  withDataOptions,
  withKeyOrToken,
} from '@rollcall/connection'
import { decodeDecision } from '@rollcall/protocol'
import { table } from '@rollcall/terminal'
import type { Command } from 'commander'
import { withOwnKey } from '../tokens/cluster-tokens.ts'
import { readControl } from './read-control.ts'

/** `rollcall cluster invitations`: lists the invitations with which somebody could still join. */
export const clusterInvitations = (
  command: Command,
): ((invocation: Invocation, options: DataOptions) => Promise<undefined>) => {
  withDataOptions(command.description('list the invitations that are valid, and that no member of the cluster uses'))
  return async ({ terminal, connection }, options) => {
    const { folder, listed } = await invitationsOfKey(connection, options)
    const control = await withKeyOrToken(connection, options, {
      withKey: () => withOwnKey(readControl(connection.client())),
      withToken: async () => readControl(adminClient(connection, await adminToken(connection, 'Listing invitations'))),
    })
    const { Decisions } = await import('@rollcall/core')
    const decisions = new Decisions()
    for (const text of control.decisions) {
      const decision = decodeDecision(Uint8Array.fromBase64(text))
      if (decision.ok) decisions.add(decision.value)
    }
    const unused = listed.filter(
      ({ nodeId, clusterKey, createdAt }) =>
        clusterKey === control.cluster_key &&
        !decisions.voids(nodeId, Date.parse(createdAt)) &&
        !control.nodes.some(({ id }) => id === nodeId),
    )
    const rows = unused.map(({ nodeId, createdAt, note }) => [nodeId, createdAt, note])
    terminal.result({
      json: unused.map(({ nodeId, createdAt, note }) => ({ node_id: nodeId, created_at: createdAt, note })),
      quiet: unused.map(({ nodeId }) => nodeId),
      human:
        rows.length === 0
          ? [`no invitation that was made with the key in ${folder} is unused`]
          : table(['NODE', 'CREATED', 'NOTE'], rows),
      notes: rows.length === 0 ? [] : ['to withdraw one: rollcall cluster remove NODE'],
    })
  }
}
