/** One node in this process, with a real runtime, gateway and DNS server. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { systemClock, systemRandom } from '@rollcall/client'
import { developerProof } from '@rollcall/identity'
import { nativeSigner } from '@rollcall/identity/node'
import {
  developerIdOf,
  formatKey,
  formatSignature,
  type JsonObject,
  nodeIdOf,
  type OperationKind,
  serviceIdOf,
  serviceProofJson,
} from '@rollcall/protocol'
import { createRuntime } from '@rollcall/runtime'
import {
  CountingMetrics,
  inlineVerifier,
  MemoryMeshNetwork,
  MemoryStore,
  SeededRandom,
  testClusterSigner,
  testMember,
} from '@rollcall/testkit'
import { readersOf } from '../packages/node/discovery/test/harness.ts'
import { LinesLog } from '../packages/node/gateway/test/support/harness.ts'
import { dnsPortIn, startWithModules } from '../packages/node/gateway/test/support/with-modules.ts'
import { SETTINGS } from '../packages/registry/runtime/test/support/cluster.ts'
import { NativeSession, nativeOperation, nativeProfile } from './e2e/support/native-agent.ts'
import { call, ZyndAgent } from './e2e/support/zynd-agent.ts'

export const startRealViews = async (t: TestContext) => {
  const [log, metrics, store] = [new LinesLog(), new CountingMetrics(), new MemoryStore()]
  await store.open()
  const signer = testMember(nativeSigner(new Uint8Array(32).fill(7)))
  const common = { clock: systemClock, random: systemRandom, log, metrics, signer, verifier: inlineVerifier }
  const network = new MemoryMeshNetwork({ clock: systemClock, random: new SeededRandom('one node') })
  const mesh = network.createMesh({ nodeId: nodeIdOf(signer.publicKey), join: [], metrics })
  const ports = { store, mesh, clusterKey: testClusterSigner.publicKey, onFault: assert.ifError }
  const runtime = await createRuntime({ ...common, settings: SETTINGS, ...ports })
  await runtime.start()
  await runtime.buildIndex()
  const gateway = await startWithModules({ ...common, registry: runtime.registry }, { 'dns.listen': '127.0.0.1:0' })
  const { url } = gateway
  t.after(async () => {
    for (const part of [gateway, runtime]) await part.stop()
    await store.close()
  })

  return { url, registry: runtime.registry, ...ownersAt(url), ...readersOf(url, dnsPortIn(log)) }
}

/** Returns functions that register teams and entities at a node. */
export const ownersAt = (url: string) => {
  let lastMs = 0
  /** Each operation is later than the one before. */
  const write = async (by: ZyndAgent, kind: OperationKind, endpoint: string, body: JsonObject): Promise<void> => {
    const [method = '', path = ''] = endpoint.split(' ')
    lastMs = Math.max(lastMs + 1, Date.now())
    const reply = await call(url + path, { method, body: nativeOperation(by, kind, { body, issuedAtMs: lastMs }) })
    assert.ok(reply.status < 300, JSON.stringify(reply.body))
  }
  /** Starts an entity whose port is `seed`. */
  const run = async (seed: number, name: string, fieldsOf: (key: Uint8Array) => JsonObject = () => ({})) => {
    const agent = new ZyndAgent(`entity ${seed}`)
    const fields = { name, entity_url: `http://127.0.0.1:${seed}`, ...fieldsOf(agent.signer.publicKey) }
    await write(agent, 'register', 'POST /v1/entities', { ...nativeProfile(agent), ...fields })
    const session = await NativeSession.open(url, [agent])
    await session.beat(agent)
    const deregister = () => write(agent, 'deregister', `DELETE /v1/entities/${agent.id}`, { entity_id: agent.id })
    const update = (body: JsonObject) =>
      write(agent, 'update', `PUT /v1/entities/${agent.id}`, { entity_id: agent.id, ...body })
    return { agent, session, deregister, update }
  }
  const team = async (handle: string, { exists = false } = {}) => {
    const owner = new ZyndAgent(handle)
    const { publicKey: ownerKey } = owner.signer
    if (!exists)
      await write(owner, 'register_developer', 'POST /v1/developers', {
        public_key: formatKey(ownerKey),
        name: handle,
        handle,
      })
    const [name, secret] = ['checkout', new ZyndAgent(`secret of ${handle}`).signer]
    const service = { name, developer_public_key: formatKey(ownerKey) }
    const claim = (text: string) => ({ developer_id: developerIdOf(ownerKey), handle: text })
    const owned = (seed: number, title: string, fields: JsonObject = {}) =>
      run(seed, title, (key) => {
        const signature = formatSignature(developerProof(owner.signer, key, 0).signature)
        const proof = { developer_public_key: formatKey(ownerKey), entity_index: 0, developer_signature: signature }
        return { ...fields, developer_proof: proof }
      })
    return {
      id: serviceIdOf(ownerKey, name),
      create: (fields: JsonObject = {}) =>
        write(owner, 'create_service', 'POST /v1/services', {
          ...service,
          ...fields,
          keys: [{ public_key: formatKey(secret.publicKey) }],
        }),
      remove: () => write(owner, 'remove_service', `DELETE /v1/services/${serviceIdOf(ownerKey, name)}`, service),
      release: () => write(owner, 'release_handle', `DELETE /v1/handles/${handle}`, claim(handle)),
      claim: (text: string) => write(owner, 'claim_handle', 'POST /v1/handles', claim(text)),
      instance: (seed: number, fields: JsonObject = {}) =>
        run(seed, name, (key) => ({ ...fields, service_proof: serviceProofJson({ name, ownerKey }, secret, key) })),
      owned,
      bound: (seed: number, entity_name: string) => owned(seed, `Agent ${seed}`, { entity_name }),
    }
  }
  return { run, team }
}
