/** Fetches the old heads of one audit chain that another node has kept (A1b). */
import type { RollcallClient } from '@rollcall/client'
import type { WitnessedHead } from '@rollcall/core'
import { NativeVerifier } from '@rollcall/identity/node'
import {
  auditHeadCheck,
  isJsonObject,
  type Json,
  type JsonObject,
  parseNodeId,
  type SignedAuditHead,
} from '@rollcall/protocol'
import { readSignedHead } from './read-link.ts'

const PAGES_MAX = 200
const verifier = new NativeVerifier()

/** Returns undefined for a head that its node has not signed: other nodes could forge it. */
export const provenHead = async (nodeId: string, json: Json | undefined): Promise<SignedAuditHead | undefined> => {
  const [id, head] = [parseNodeId(nodeId), readSignedHead(json)]
  if (id === undefined || head === undefined) return undefined
  const { publicKey, messages, signature } = auditHeadCheck(head, id)
  const answers = await Promise.all(messages.map((message) => verifier.verify(publicKey, message, signature)))
  return answers.includes(true) ? head : undefined
}

/** @throws RollcallError if the witness does not answer. */
export const keptHeadsAt = async (
  witness: RollcallClient,
  name: string,
  nodeId: string,
): Promise<readonly WitnessedHead[]> => {
  const kept: WitnessedHead[] = []
  let since: Json | undefined = ''
  for (let pages = 0; pages < PAGES_MAX && typeof since === 'string'; pages++) {
    const page: JsonObject = await witness.read(`/v1/audit/heads?${new URLSearchParams({ node: nodeId, since })}`)
    for (const json of Array.isArray(page.heads) ? page.heads.filter(isJsonObject) : []) {
      const [head, seenAtMs] = [await provenHead(nodeId, json), Date.parse(String(json.seen_at))]
      if (head !== undefined && !Number.isNaN(seenAtMs)) kept.push({ node: name, head, seenAtMs })
    }
    since = page.next_since
  }
  return kept
}
