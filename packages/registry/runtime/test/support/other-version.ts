import type { Mesh, MeshProtocol } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import {
  decodeReport,
  type Encodable,
  encode,
  encodeReport,
  nodeIdOf,
  type Report,
  sealEnvelope,
} from '@rollcall/protocol'
import { testMember } from '@rollcall/testkit'
import type { TestCluster, TestNode } from './cluster.ts'

/** Starts a node whose reports pass through `change`. */
export const startAs = async (
  cluster: TestCluster,
  node: TestNode,
  change: (report: Report) => Report,
): Promise<void> => {
  const changed = (protocol: MeshProtocol, bytes: Uint8Array): Uint8Array => {
    const report = protocol === '/rollcall/report/1' ? decodeReport(bytes) : undefined
    return report?.ok ? encodeReport(change(report.value)) : bytes
  }
  const { network } = cluster
  const createMesh = network.createMesh
  network.createMesh = (init) => {
    network.createMesh = createMesh
    const mesh = network.createMesh(init)
    const [request, answer] = [mesh.request.bind(mesh), mesh.answer.bind(mesh)]
    mesh.request = async (peer, protocol, body, options) => request(peer, protocol, changed(protocol, body), options)
    mesh.answer = async (protocol, body, from) => {
      const answered = await answer(protocol, body, from)
      return answered.ok ? { ok: true, body: changed(protocol, answered.body) } : answered
    }
    return mesh
  }
  await cluster.until(node.start())
}

/** Returns a function that gossips raw deltas as a further member, through the mesh of `via`. */
export const gossipOf = (via: { readonly mesh: Mesh | undefined; nowMs(): number }) => {
  const member = testMember(nativeSigner(new Uint8Array(32).fill(99)))
  let number = 0
  const send = (...deltas: readonly Encodable[]): void => {
    const payload = encode([1, ++number, Math.floor(via.nowMs()), deltas])
    via.mesh?.publish('rollcall/transitions/1', sealEnvelope('transitions', payload, member))
  }
  return { id: nodeIdOf(member.publicKey), send }
}
