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

/** Starts a node whose reports pass through `change`. If that returns undefined, the node neither sends nor answers any. */
export const startAs = async (
  cluster: TestCluster,
  node: TestNode,
  change: (report: Report) => Report | undefined,
): Promise<void> => {
  const changed = (protocol: MeshProtocol, bytes: Uint8Array): Uint8Array => {
    const report = protocol === '/rollcall/report/1' ? decodeReport(bytes) : undefined
    if (report?.ok !== true) return bytes
    const other = change(report.value)
    if (other === undefined) throw new Error('unsupported protocol')
    return encodeReport(other)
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
      try {
        return answered.ok ? { ok: true, body: changed(protocol, answered.body) } : answered
      } catch {
        return { ok: false }
      }
    }
    return mesh
  }
  await cluster.until(node.start())
}

/** Starts a node that looks like one of version 0.1.0 to its peers. */
export const startOld = (cluster: TestCluster, node: TestNode): Promise<void> => {
  node.settings = { ...node.settings, version: '0.1.0' }
  return startAs(cluster, node, () => undefined)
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
