/**
 * The list of invitations that lies beside the cluster key. A cluster learns of an invitation only when a node uses it, so only this
 * list can tell that one is still lying around.
 */
import { existsSync } from 'node:fs'
import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readTextFile } from '@rollcall/identity/node'
import { base64, type NodeId, parseJsonObject, parseNodeId } from '@rollcall/protocol'

export interface ListedInvitation {
  readonly nodeId: NodeId
  /** The public cluster key that has signed it, in base64. */
  readonly clusterKey: string
  readonly createdAt: string
  readonly note: string
}

export const INVITATION_LIST = 'invitations.jsonl'

export const listInvitation = (
  folder: string,
  made: { readonly nodeId: NodeId; readonly clusterKey: Uint8Array; readonly nowMs: number; readonly note: string },
): Promise<void> => {
  const line = {
    node_id: made.nodeId,
    cluster_key: base64(made.clusterKey),
    created_at: new Date(made.nowMs).toISOString(),
    note: made.note,
  }
  // The line break comes first, so that a line which a full disk has cut does not swallow the next one.
  return appendFile(join(folder, INVITATION_LIST), `\n${JSON.stringify(line)}`, { mode: 0o600, flush: true })
}

/** Returns the latest invitation of each node, oldest first. */
export const listedInvitations = (folder: string): readonly ListedInvitation[] => {
  const path = join(folder, INVITATION_LIST)
  const lines = existsSync(path) ? readTextFile(path).split('\n') : []
  const latest = new Map<NodeId, ListedInvitation>()
  for (const line of lines) {
    const { node_id: id, cluster_key: key, created_at: at, note } = parseJsonObject(line) ?? {}
    const nodeId = parseNodeId(String(id))
    if (nodeId === undefined) continue
    latest.delete(nodeId)
    latest.set(nodeId, { nodeId, clusterKey: String(key), createdAt: String(at), note: String(note) })
  }
  return [...latest.values()]
}
