import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { DeveloperView, EntityView } from '@rollcall/core'
import {
  type DeveloperId,
  developerIdOf,
  fail,
  formatKey,
  formatSignedRequest,
  type JsonObject,
  nativePayload,
} from '@rollcall/protocol'
import { EntitySchema } from '../../../base/answers/src/index.ts'
import {
  BindingSchema,
  DeveloperSchema,
  HandleSchema,
  ResolvedSchema,
  VersionSchema,
} from '../src/views/naming-schemas.ts'
import { assertConforms } from './support/conforms.ts'
import { addEntity, postJson, SIGNATURE, startGateway } from './support/harness.ts'
import { type ScriptedRegistry, WALL_MS } from './support/scripted-registry.ts'

const KEY = new Uint8Array(32).fill(9)
const ID: DeveloperId = developerIdOf(KEY)
const BEARER = { authorization: `Bearer ${SIGNATURE}` }

const developer = (change: Partial<DeveloperView> = {}): DeveloperView => ({
  id: ID,
  publicKey: KEY,
  record: undefined,
  profile: { name: 'Alice', profileUrl: '', github: '' },
  handle: 'alice',
  handleConflict: undefined,
  entities: 1,
  sinceMs: WALL_MS,
  updatedAtMs: WALL_MS,
  ...change,
})

/** Adds a developer and an entity with the name `alice/stocks` to the registry. */
const withName = (registry: ScriptedRegistry): EntityView => {
  registry.knownDevelopers.set(ID, developer())
  const proof = { developer_public_key: formatKey(KEY), entity_index: 0, developer_signature: SIGNATURE }
  const id = addEntity(registry, 1, { entity_name: 'stocks', version: '1.2.0', developer_proof: proof })
  const view = registry.known.get(id)
  assert.ok(view)
  const named = { ...view, developerHandle: 'alice', fqan: 'rollcall/alice/stocks' }
  registry.known.set(id, named)
  registry.knownNames.set('alice/stocks', named)
  return named
}

const native = (body: JsonObject): string =>
  formatSignedRequest({
    kind: 'claim_handle',
    form: 'native',
    by: 'developer',
    text: nativePayload({ body, issuedAtMs: 5, nonce: 'n' }),
    signature: new Uint8Array(64).fill(1),
  })

describe('developers, handles and names over HTTP (zynd-wire §4.3)', () => {
  test('every response conforms to its schema', async (t) => {
    const { registry, url } = await startGateway(t)
    const { id } = withName(registry)
    const read = async (path: string) => {
      const response = await fetch(url + path)
      assert.equal(response.status, 200, path)
      return response.json()
    }
    assertConforms(DeveloperSchema, await read(`/v1/developers/${ID}`))
    assertConforms(DeveloperSchema, await read(`/v1/developers/${encodeURIComponent(ID)}`))
    assertConforms(HandleSchema, await read('/v1/handles/alice'))
    assertConforms(BindingSchema, await read('/v1/names/alice/stocks'))
    assertConforms(ResolvedSchema, await read('/v1/resolve/alice/stocks'))
    for (const version of await read('/v1/names/alice/stocks/versions')) assertConforms(VersionSchema, version)
    for (const what of ['entities', 'agents']) {
      const names = await read(`/v1/handles/alice/${what}`)
      assert.equal(names.length, 1)
      assertConforms(BindingSchema, names[0])
      assert.deepEqual(await read(`/v1/handles/alice/${what}?offset=1`), [])
      const of = await read(`/v1/developers/${ID}/${what}`)
      assert.equal(of.entities[0].entity_id, id)
    }
    const entity = await read(`/v1/entities/${id}`)
    assertConforms(EntitySchema, entity)
    assert.deepEqual([entity.fqan, entity.developer_handle], ['rollcall/alice/stocks', 'alice'])
  })

  test('lists continue after the last entry of a page, also if it is gone', async (t) => {
    const { registry, url } = await startGateway(t)
    const { id } = withName(registry)
    const count = async (path: string): Promise<number> => {
      const answer = await (await fetch(url + path)).json()
      return (answer.entities ?? answer).length
    }
    assert.equal(await count('/v1/handles/alice/entities?after=stock'), 1)
    assert.equal(await count('/v1/handles/alice/entities?after=stocks'), 0)
    assert.equal(await count(`/v1/developers/${ID}/entities?after=zns:${'0'.repeat(32)}`), 1)
    assert.equal(await count(`/v1/developers/${ID}/entities?after=${id}`), 0)
  })

  test('a lost handle or name appears with its error code in the view of the loser', async (t) => {
    const { registry, url } = await startGateway(t)
    const { id } = withName(registry)
    const view = registry.known.get(id)
    assert.ok(view)
    const lost = fail('conflict_duplicate_name', 'the name stocks is held by another')
    registry.known.set(id, { ...view, fqan: undefined, nameProblem: lost })
    registry.knownDevelopers.set(ID, developer({ handle: undefined, handleConflict: { handle: 'alice', holder: ID } }))
    const entity = await (await fetch(`${url}/v1/entities/${id}`)).json()
    assertConforms(EntitySchema, entity)
    assert.deepEqual([entity.fqan, entity.name_error], [undefined, `conflict_duplicate_name: ${lost.message}`])
    const shown = await (await fetch(`${url}/v1/developers/${ID}`)).json()
    assertConforms(DeveloperSchema, shown)
    assert.match(shown.handle_error, /^conflict_duplicate_name: /)
    assert.equal(shown.dev_handle, undefined)
  })

  test('B4a: the registration policy also applies to developers', async (t) => {
    const body = { public_key: formatKey(KEY), name: 'A', signature: SIGNATURE }
    const statusOf = async (url: string, headers = {}) => (await postJson(`${url}/v1/developers`, body, headers)).status
    const byToken = await startGateway(t, { 'registration.policy': 'token' })
    await fetch(`${byToken.url}/onboard?callback_port=1&state=x&name=stranger`, { redirect: 'manual' })
    assert.deepEqual([await statusOf(byToken.url), byToken.registry.calls.length], [401, 0])
    // The developer of an accepted entity.
    byToken.registry.knownDevelopers.set(ID, developer())
    assert.equal(await statusOf(byToken.url), 201)
    byToken.registry.knownDevelopers.clear()
    await postJson(`${byToken.url}/v1/developers`, body, { authorization: 'Bearer let-me-in' })
    assert.equal(byToken.registry.calls.length, 2)
    const unlisted = await startGateway(t, { 'registration.policy': 'developers' })
    assert.deepEqual([await statusOf(unlisted.url), unlisted.registry.calls.length], [403, 0])
    const listed = await startGateway(t, { 'registration.policy': 'developers', 'registration.developers': [ID] })
    await statusOf(listed.url)
    assert.equal(listed.registry.calls.length, 1)
  })

  test('B3: registrations of developers count towards the limit per address and day', async (t) => {
    const { registry, url } = await startGateway(t, { 'limits.registrations_per_address_per_day': 1 })
    registry.knownDevelopers.set(ID, developer())
    const register = () => postJson(`${url}/v1/developers`, { public_key: formatKey(KEY), signature: SIGNATURE })
    assert.deepEqual([(await register()).status, (await register()).status], [201, 429])
  })

  test('operations reach the registry with their signed bytes, kind and signer', async (t) => {
    const { registry, url } = await startGateway(t)
    const { id } = withName(registry)
    const body = { public_key: formatKey(KEY), developer_id: ID, handle: 'alice', signature: SIGNATURE }
    const binding = { developer_handle: 'alice', entity_name: 'stocks', entity_id: id, signature: SIGNATURE }
    const put = (path: string, text: string) => fetch(url + path, { method: 'PUT', body: text, headers: BEARER })
    const remove = (path: string) => fetch(url + path, { method: 'DELETE', headers: BEARER })
    const statuses = [
      await postJson(`${url}/v1/developers`, { ...body, name: 'A' }),
      await put(`/v1/developers/${ID}`, ' {"name":"B"}'),
      await postJson(`${url}/v1/handles`, body),
      await remove('/v1/handles/alice'),
      await postJson(`${url}/v1/names`, binding),
      await put('/v1/names/alice/stocks', JSON.stringify(binding)),
      await remove('/v1/names/alice/stocks'),
      await remove(`/v1/developers/${ID}`),
      await fetch(`${url}/v1/handles`, { method: 'POST', body: native({ developer_id: ID, handle: 'alice' }) }),
    ].map(({ status }) => status)
    assert.deepEqual(statuses, [201, 200, 201, 200, 201, 200, 200, 200, 201])
    assert.deepEqual(
      registry.calls.map(({ operation, id: about }) => [operation?.kind, operation?.form, operation?.by, about]),
      [
        ['register_developer', 'zynd', 'developer', ID],
        ['update_developer', 'zynd', 'developer', ID],
        ['claim_handle', 'zynd', 'developer', ID],
        ['release_handle', 'zynd', 'developer', ID],
        ['bind_name', 'zynd', 'developer', id],
        ['bind_name', 'zynd', 'developer', id],
        ['release_name', 'zynd', 'developer', id],
        ['deregister_developer', 'zynd', 'developer', ID],
        ['claim_handle', 'native', 'developer', ID],
      ],
    )
    const texts = registry.calls.map(({ operation }) => operation?.text)
    assert.equal(texts[1], ' {"name":"B"}')
    assert.equal(texts[3], 'release:alice')
    assert.equal(texts[6], 'release:rollcall/alice/stocks')
    assert.equal(texts[7], '')
  })

  test('missing, unsigned and mismatched operations are rejected before the registry call', async (t) => {
    const { registry, url } = await startGateway(t)
    const { id } = withName(registry)
    const codeOf = async (method: string, path: string, body?: string, headers: Record<string, string> = {}) => {
      const response = await fetch(url + path, { method, headers, ...(body === undefined ? {} : { body }) })
      return [response.status, (await response.json()).error]
    }
    const named = (fields: JsonObject) => JSON.stringify({ signature: SIGNATURE, ...fields })
    assert.deepEqual(await codeOf('GET', '/v1/developers/zns:dev:nope'), [404, 'developer_not_found'])
    assert.deepEqual(await codeOf('GET', `/v1/developers/${id}`), [404, 'developer_not_found'])
    assert.deepEqual(await codeOf('GET', '/v1/handles/nobody'), [404, 'not_found'])
    assert.deepEqual(await codeOf('GET', '/v1/names/alice/bonds'), [404, 'not_found'])
    assert.deepEqual(await codeOf('GET', '/v1/resolve/nobody/stocks'), [404, 'not_found'])
    assert.deepEqual(await codeOf('POST', '/v1/developers', 'no json'), [400, 'malformed'])
    assert.deepEqual(await codeOf('POST', '/v1/developers', '{"name":"A"}'), [401, 'unauthenticated'])
    assert.deepEqual(await codeOf('POST', '/v1/developers', '{"signature":"x"}'), [401, 'signature_invalid'])
    assert.deepEqual(await codeOf('POST', '/v1/developers', named({})), [422, 'validation_failed'])
    const mixed = named({ public_key: formatKey(new Uint8Array(32).fill(8)), developer_id: ID })
    assert.deepEqual(await codeOf('POST', '/v1/developers', mixed), [422, 'id_mismatch'])
    assert.deepEqual(await codeOf('POST', '/v1/names', named({ entity_name: 'a' })), [404, 'entity_not_found'])
    assert.deepEqual(await codeOf('DELETE', '/v1/handles/alice'), [401, 'unauthenticated'])
    assert.deepEqual(await codeOf('DELETE', '/v1/handles/alice', undefined, { authorization: 'Basic x' }), [
      401,
      'unauthenticated',
    ])
    const other = native({ developer_id: ID, handle: 'bob' })
    assert.deepEqual(await codeOf('DELETE', '/v1/handles/alice', other), [422, 'validation_failed'])
    const elsewhere = named({ entity_name: 'bonds', entity_id: id })
    assert.deepEqual(await codeOf('PUT', '/v1/names/alice/stocks', elsewhere), [422, 'validation_failed'])
    assert.deepEqual(registry.calls, [])
  })

  test('only the holder can request verification, and no method is supported', async (t) => {
    const { registry, url } = await startGateway(t)
    withName(registry)
    const verify = async (body: string, headers: Record<string, string> = BEARER) => {
      const response = await fetch(`${url}/v1/handles/alice/verify`, { method: 'POST', body, headers })
      return [response.status, (await response.json()).error]
    }
    assert.deepEqual(await verify('{"method":"dns","proof":"a.example"}', {}), [401, 'unauthenticated'])
    assert.deepEqual(await verify('{"method":"dns","proof":"a.example"}'), [422, 'validation_failed'])
    registry.signed = false
    assert.deepEqual(await verify('{"method":"github","proof":"alice"}'), [401, 'signature_invalid'])
  })

  test('L10 with zyndSignatures off, only native operations are accepted; S4 an unsynced node returns 503', async (t) => {
    const off = await startGateway(t, { 'security.zynd_signatures': false })
    withName(off.registry)
    const claim = { developer_id: ID, public_key: formatKey(KEY), handle: 'alice', signature: SIGNATURE }
    assert.equal((await postJson(`${off.url}/v1/handles`, claim)).status, 403)
    const released = await fetch(`${off.url}/v1/handles/alice`, { method: 'DELETE', headers: BEARER })
    assert.match((await released.json()).message, /security\.zynd_signatures/)
    const body = native({ developer_id: ID, handle: 'alice' })
    assert.equal((await fetch(`${off.url}/v1/handles`, { method: 'POST', body })).status, 201)
    off.registry.ready = { ready: false, reason: 'this node has not yet synced with the cluster' }
    for (const path of ['handles/alice', 'handles/alice/available', 'names/alice/stocks', 'resolve/alice/stocks']) {
      assert.equal((await fetch(`${off.url}/v1/${path}`)).status, 503, path)
    }
  })

  test('operations count toward the write limits of their address and key', async (t) => {
    const { registry, url } = await startGateway(t, {
      'limits.registrations_per_address_per_minute': 3,
      'limits.registrations_per_key_per_minute': 2,
    })
    withName(registry)
    const claim = { developer_id: ID, public_key: formatKey(KEY), handle: 'alice', signature: SIGNATURE }
    const answers = []
    for (let i = 0; i < 4; i++) answers.push(await postJson(`${url}/v1/handles`, claim))
    assert.deepEqual(
      answers.map(({ status }) => status),
      [201, 201, 429, 429],
    )
    assert.equal(registry.calls.length, 2)
    const messages = await Promise.all(answers.slice(2).map(async (answer) => (await answer.json()).message))
    assert.match(messages[0], /too many writes for this id/)
    assert.match(messages[1], /address/)
    assert.equal((await fetch(`${url}/v1/handles/alice`)).status, 200, 'reads have a separate limit')
  })
})
