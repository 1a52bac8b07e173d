/** `KeptRecord` against two nodes that never meet. The second one is as far behind as a test wants. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import {
  DeveloperClient,
  type Fetch,
  generateSeed,
  HeartbeatSession,
  KeptRecord,
  type KeptRecordInit,
  nobleSigner,
  RollcallClient,
  RollcallError,
  systemClock,
} from '@rollcall/client'
import { instanceKey, nodeWebSocket, startEntity } from '@rollcall/client/node'
import { LocalCluster } from '../access/local-cluster.ts'
import { runPython, withoutPython } from './support/python-sources.ts'
import { until } from './support/wait.ts'

const [one, other] = [new LocalCluster(), new LocalCluster()]
after(() => Promise.all([one.clear(), other.clear()]))
const [{ url: a }, { url: b }] = await Promise.all([one.start('a', []), other.start('b', [])])

let latestMs = 0
/** A node rejects an operation with the time of the previous one. */
const clock = { ...systemClock, wallMs: () => (latestMs = Math.max(Date.now(), latestMs + 1)) }

/** Sends the writes to both nodes until `split`, after which b is like a restored backup of that moment. */
const mirrored = () => {
  let isSplit = false
  const requests: string[] = []
  const send: Fetch = async (url, init) => {
    requests.push(`${init.method} ${url.startsWith(a) ? 'a' : 'b'}`)
    if (!isSplit && init.method !== 'GET') assert.ok((await fetch(url.replace(a, b), init)).ok)
    return fetch(url, init)
  }
  const split = (): void => {
    isSplit = true
  }
  return { options: { fetch: send, clock }, split, requests }
}

const FIRST = { name: 'kept', entity_url: 'http://old.test', summary: 'ours', tools: [{ name: 'old' }] }
const SECOND = { ...FIRST, entity_url: 'http://new.test', tools: [{ name: 'new' }] }

const plain = async (init: Partial<KeptRecordInit> = {}) => {
  const mirror = mirrored()
  const signer = nobleSigner(generateSeed())
  const record = new KeptRecord({ ...mirror.options, signer, registries: () => [a, b], ...init })
  await record.write(FIRST)
  mirror.split()
  return {
    ...mirror,
    record,
    signer,
    ownerAt: (url: string) => new RollcallClient({ registries: [url], signer, clock }),
  }
}

const refusalOf = async (write: Promise<unknown>): Promise<RollcallError> => {
  const error = await write.then(
    () => assert.fail('the write succeeded'),
    (thrown: unknown) => thrown,
  )
  return error instanceof RollcallError ? error : assert.fail(String(error))
}

test('M9: lost fields are repaired, also behind a later update of the owner, which stays', async () => {
  const { record, ownerAt } = await plain()
  assert.equal((await record.write(SECOND)).outcome, 'updated')
  await ownerAt(b).update(record.id, { summary: 'of the owner' })
  const { outcome, entity } = await record.write(SECOND, { at: b })
  assert.deepEqual(
    [outcome, entity.entity_url, entity.tools, entity.summary],
    ['updated', 'http://new.test', [{ name: 'new' }], 'of the owner'],
  )
  assert.equal((await record.write(SECOND)).outcome, 'unchanged')
  assert.equal((await record.write({ ...SECOND, summary: 'changed' })).entity.summary, 'changed')
})

test('M9: the welcome tells whether a record needs a comparison', async (t) => {
  const { record, signer } = await plain()
  await record.write(SECOND)
  const isCurrentAt = (url: string) =>
    new Promise((resolve) => {
      const session = new HeartbeatSession({ registries: [url], entities: [{ signer }], WebSocket: nodeWebSocket })
      t.after(() => session.stop())
      session.on('served', ({ updatedAtMs }) => resolve(record.isCurrent(updatedAtMs)))
      session.start()
    })
  assert.deepEqual([await isCurrentAt(a), await isCurrentAt(b), record.isCurrent(undefined)], [true, false, false])
})

test('a write of some fields does not make a record current that has lost others', async () => {
  const { record } = await plain()
  await record.write(SECOND)
  const { entity } = await record.write({ summary: 'partial' }, { at: b })
  assert.equal(record.isCurrent(Date.parse(String(entity.updated_at))), false)
})

test('a write whose answer was lost does not pass for an update of the owner', async () => {
  let isLossy = false
  const lossy: Fetch = async (url, init) => {
    const response = await fetch(url, init)
    if (isLossy && init.method === 'PUT') throw new Error('the answer is lost')
    return response
  }
  const { record } = await plain({ fetch: lossy, registries: () => [a] })
  isLossy = true
  assert.equal((await refusalOf(record.write(SECOND))).code, 'unreachable')
  isLossy = false
  assert.equal((await record.write(FIRST)).entity.entity_url, 'http://old.test')
})

test('a write asks only configured nodes, and one node about invalid fields', async () => {
  const { record, requests } = await plain({ fetch, registries: () => [a] })
  await record.write(SECOND, { at: b })
  assert.equal(record.registry, a)
  await assert.rejects(new RollcallClient({ registries: [b] }).get(record.id), { code: 'entity_not_found' })
  assert.deepEqual(requests, [])

  const both = await plain()
  both.requests.length = 0
  await assert.rejects(both.record.write({ ...FIRST, entity_url: 'ftp://a.test' }), { code: 'validation_failed' })
  assert.deepEqual(both.requests, ['GET a', 'PUT a'])
})

test('O9: a later deregistration is an end that no node undoes, and an earlier one is none', async () => {
  const { signer, ownerAt, record: earlier } = await plain()
  await Promise.all([a, b].map((url) => ownerAt(url).deregister(earlier.id)))
  const record = new KeptRecord({ signer, clock, registries: () => [a, b] })
  await assert.rejects(record.write({ summary: 'no name' }), { code: 'entity_deregistered' })
  await record.write(FIRST)
  assert.equal((await record.write(FIRST, { at: b })).outcome, 'registered')

  await ownerAt(b).deregister(record.id)
  assert.equal(record.isEnd(await refusalOf(record.write(FIRST))), true)
  assert.equal(record.isEnd(await refusalOf(record.write(FIRST, { at: a }))), true)
  assert.equal(record.isEnd({ code: 'entity_deregistered' }), false)
})

/** Returns an instance whose secret is that of a rotation which b has missed. */
const rotated = async (name: string, nodes = [a, b]) => {
  const mirror = mirrored()
  const ownerKey = nobleSigner(generateSeed())
  const ownerAt = (url: string) => new DeveloperClient({ ...mirror.options, registries: [url], signer: ownerKey })
  await ownerAt(a).createService(name)
  mirror.split()
  const { signer, serviceProof } = instanceKey((await ownerAt(a).rotateService(name, { overlapMs: 0 })).secret)
  const record = new KeptRecord({ signer, clock, registries: () => nodes, register: { serviceProof } })
  const fields = { name, entity_url: 'http://a.test' }
  await record.write(fields)
  const refusalAt = (url: string) =>
    until(10_000, 'a refusal', async () => {
      const error = await refusalOf(new RollcallClient({ registries: [url], signer }).ensure(fields, { serviceProof }))
      return error.details !== undefined && error
    }).then(({ value }) => value)
  return { record, fields, ownerAt, refusalAt }
}

test('O9: a node that missed a rotation neither keeps an instance out nor ends it', async () => {
  const { record, fields, ownerAt, refusalAt } = await rotated('behind', [b, a])
  assert.equal(record.registry, a)
  await ownerAt(b).setServiceExpiry('behind', 3_600_000)
  const refusal = await refusalAt(b)
  assert.deepEqual([refusal.code, record.isEnd(refusal)], ['secret_revoked', false])
  assert.equal((await record.write(fields, { at: b })).outcome, 'unchanged')
  for (const code of ['secret_revoked', 'service_not_found', 'superseded', 'forbidden', 'protocol_incompatible'])
    assert.equal(record.isEnd({ code }), false, code)
  for (const code of ['removed', 'banned']) assert.equal(record.isEnd({ code }), true, code)
})

test('O8: a rotation and a removal are evidence, but only with the signature of the owner for this service', async () => {
  const [ours, foreign] = [await rotated('ended'), await rotated('ended')]
  for (const { ownerAt } of [ours, foreign]) await ownerAt(a).rotateService('ended', { overlapMs: 0 })
  const [refusal, foreignRefusal] = [await ours.refusalAt(a), await foreign.refusalAt(a)]
  const [shown, foreignShown] = [Object(refusal.details?.service_keys), Object(foreignRefusal.details?.service_keys)]
  const forgeries = [
    foreignShown,
    { ...shown, signature: foreignShown.signature },
    { ...shown, kind: 'remove_service' },
    { ...shown, payload: `${shown.payload} ` },
    { ...shown, payload: 7 },
    'text',
  ]
  for (const service_keys of forgeries)
    assert.equal(ours.record.isEnd({ code: 'secret_revoked', details: { service_keys } }), false)
  assert.equal(ours.record.isEnd(refusal), true)
  assert.equal(ours.record.isEnd(await refusalOf(ours.record.write(ours.fields))), true)

  await foreign.ownerAt(a).removeService('ended')
  const removal = await foreign.refusalAt(a)
  assert.deepEqual([removal.code, foreign.record.isEnd(removal)], ['service_not_found', true])
})

test('O8: the end of an overlap is evidence once it has passed', async () => {
  const { record, ownerAt, refusalAt } = await rotated('overlap')
  await ownerAt(a).rotateService('overlap', { overlapMs: 200 })
  const refusal = await refusalAt(a)
  const [{ wallMs }, behindMs] = [clock, Date.now() - 60_000]
  clock.wallMs = () => behindMs
  const isEarlyEnd = record.isEnd(refusal)
  clock.wallMs = wallMs
  assert.deepEqual([isEarlyEnd, record.isEnd({ code: 'forbidden' })], [false, true])
})

test('O8: an instance ends when the operator removes its service', async () => {
  const { record, fields, refusalAt } = await rotated('removed')
  const { service_id } = (await record.write(fields)).entity
  const { code, stderr } = await one.command(
    `remove ${service_id} --set mesh.cluster_key_file=${one.folder}/cluster.key`,
  )
  assert.equal(code, 0, stderr)
  assert.equal(record.isEnd(await refusalAt(a)), true)
})

test('a running entity reads its fields for each write, and forgets an update that was invalid', async (t) => {
  let fields = FIRST
  const options = { registries: [a], signer: nobleSigner(generateSeed()), clock }
  const entity = await startEntity(() => fields, options)
  t.after(() => entity.stop())
  assert.equal((await refusalOf(entity.update({ summary: '', category: 'x'.repeat(1_000) }))).code, 'validation_failed')
  fields = SECOND
  const { entity_url, summary, version } = await entity.update({ version: '2' })
  assert.deepEqual([entity_url, summary, version], [SECOND.entity_url, 'ours', '2'])
})

test('O8: Python takes only what the owner signed for this service as evidence', { skip: withoutPython }, async () => {
  const printed = await runPython(`
import time
from rollcall.key_evidence import KeyEvidence
from rollcall.service_secret import ServiceSecret
owner = Services("${a}", Key.generate())
def register(secret):
    key = Key.generate()
    proof = secret.proof(key)
    try:
        return proof, Client("${a}", key).ensure(secret.name, service_proof=proof, entity_url="http://a.test")
    except RollcallError as error:
        return proof, error.details
ours, others = (ServiceSecret.parse(owner.create(name)) for name in ("python-ours", "python-others"))
proof, first = register(ours)
def ends(details, after_seconds=0):
    evidence = KeyEvidence(proof, 0)
    evidence.admitted(first)
    return evidence.has_ended(details, (time.time() + after_seconds) * 1000)
owner.rotate(ours.name, overlap_seconds=600)
overlap = register(ours)[1]
for secret in (ours, others):
    owner.rotate(secret.name, overlap_seconds=0)
rotation = register(ours)[1]
forged = {"service_keys": {**rotation["service_keys"], "signature": first["service_keys"]["signature"]}}
cases = {
    "overlap": ends(overlap),
    "after the overlap": ends(overlap, 601),
    "rotation": ends(rotation),
    "forged": ends(forged),
    "other service": ends(register(others)[1]),
    "earlier removal": ends({"removed_ms": 1}),
    "later removal": ends({"removed_ms": round(time.time() * 1000) + 1}),
}
print(", ".join(name for name, is_end in cases.items() if is_end))`)
  assert.equal(printed, 'after the overlap, rotation, later removal\n')
})
