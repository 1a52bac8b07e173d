import { NativeVerifier } from '@rollcall/identity/node'
import { certificateCheck, type NodeId } from '@rollcall/protocol'
import type { Membership } from './saved-membership.ts'

/** Returns true if that key of a cluster has signed the certificate for this node. */
export const isValid = async (
  { clusterKey, certificate }: Pick<Membership, 'clusterKey' | 'certificate'>,
  nodeId: NodeId,
): Promise<boolean> => {
  const check = certificateCheck(clusterKey, nodeId, certificate)
  const [message] = check?.messages ?? []
  if (check === undefined || message === undefined) return false
  return new NativeVerifier().verify(check.publicKey, message, check.signature)
}
