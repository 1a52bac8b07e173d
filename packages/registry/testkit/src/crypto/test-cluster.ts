import { nativeSigner } from '@rollcall/identity/node'
import { issueCertificate, type MemberSigner, nodeIdOf, type Signer } from '@rollcall/protocol'

/** Cluster key for tests. */
export const testClusterSigner: Signer = nativeSigner(new Uint8Array(32).fill(0xc1))

/** Returns a node with a certificate of the test cluster key. */
export const testMember = (signer: Signer): MemberSigner => ({
  ...signer,
  certificate: issueCertificate(testClusterSigner, nodeIdOf(signer.publicKey), 0),
})
