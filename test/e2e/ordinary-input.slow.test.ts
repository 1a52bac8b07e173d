/** One node gets what people really type and send. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import {
  developerIdOf,
  developerProofBytes,
  formatKey,
  formatSignature,
  formatSignedRequest,
  type JsonObject,
  nativeOperationBytes,
  nativePayload,
  type OperationKind,
} from '@rollcall/protocol'
import { Cluster } from './support/node-process.ts'
import { call, type Reply, search, ZyndAgent } from './support/zynd-agent.ts'

let cluster: Cluster
let url = ''
let issuedAtMs = 0

before(async () => {
  cluster = await Cluster.start(1, [])
  url = cluster.node(0).url
})
after(() => cluster.stop())

const native = (request: string, kind: OperationKind, { signer }: ZyndAgent, body: JsonObject): Promise<Reply> => {
  const [method = '', path] = request.split(' ')
  issuedAtMs = Math.max(issuedAtMs + 1, Date.now())
  const text = nativePayload({ body, issuedAtMs, nonce: 'n' })
  const signature = signer.sign(nativeOperationBytes(kind, text))
  return call(url + path, {
    method,
    body: formatSignedRequest({ kind, form: 'native', by: 'entity', text, signature }),
  })
}
const keyOf = ({ signer }: ZyndAgent): string => formatKey(signer.publicKey)
const register = (agent: ZyndAgent, fields: JsonObject = {}): Promise<Reply> =>
  native('POST /v1/entities', 'register', agent, { name: agent.name, public_key: keyOf(agent), ...fields })
const registerDeveloper = (developer: ZyndAgent, fields: JsonObject): Promise<Reply> =>
  native('POST /v1/developers', 'register_developer', developer, { public_key: keyOf(developer), ...fields })
const proofOf = (developer: ZyndAgent, agent: ZyndAgent): JsonObject => ({
  developer_public_key: keyOf(developer),
  entity_index: 0,
  developer_signature: formatSignature(developer.signer.sign(developerProofBytes(agent.signer.publicKey, 0))),
})

/** Registers in Zynd's form with members that its signature does not cover. */
const registerWith = (agent: ZyndAgent, uncovered: JsonObject): Promise<Response> =>
  fetch(`${url}/v1/entities`, {
    method: 'POST',
    body: JSON.stringify({ ...JSON.parse(agent.registration()), ...uncovered }),
  })

test('every URL field refuses what no reader can use, with the field and the cause', async () => {
  const [agent, known] = [new ZyndAgent('urls'), new ZyndAgent('known')]
  assert.equal((await known.register(url)).status, 201)
  for (const [text, cause] of [
    ['http://127.0.0.1:$PORT', 'variable was not expanded'],
    ['http://:5000', 'no host'],
    ['http://::1:5000', 'without brackets'],
    ['http://ada:made-up-word@host/', 'user name or password'],
  ] as const) {
    for (const [field, { status, body }] of [
      ['entity_url', await agent.register(url, { entity_url: text })],
      ['service_endpoint', await register(agent, { service_endpoint: text })],
      ['openapi_url', await known.update(url, { openapi_url: text })],
      ['profile_url', await registerDeveloper(agent, { profile_url: text })],
    ] as const) {
      assert.equal(status, 422, `${field} ${text}`)
      assert.match(String(body.message), new RegExp(`^${field} .*${cause}`))
      assert.doesNotMatch(JSON.stringify(body), /made-up/)
    }
  }
})

test('categories and tags compare alike in search, lists and counts', async () => {
  const [one, other] = [new ZyndAgent('Cre\u0300me frai\u0302che'), new ZyndAgent('other')]
  await one.register(url, { category: 'Sales, Marketing', tags: ['AI', 'a, b', 'Straße'] })
  await other.register(url, { category: ' Cafe\u0301 ', tags: ['ai', 'Ai '] })
  for (const [filter, { id }] of [
    [{ category: 'Sales, Marketing' }, one],
    [{ tags: ['A, B'] }, one],
    [{ tags: ['STRASSE'] }, one],
    [{ name: 'crème fraîche' }, one],
    [{ category: 'travel, CAFÉ' }, other],
    [{ category: 'café', status: ' Inactive ' }, other],
    [{ category: 'café', status: '', include_inactive: 'True' }, other],
  ] as const)
    assert.deepEqual(await search(url, { status: 'any', ...filter }), [id], JSON.stringify(filter))
  assert.equal((await call(`${url}/v1/entities?category=CAFÉ`)).body.total, 1)
  const counts = Object.entries(Object((await call(`${url}/v1/tags`)).body.counts))
  assert.deepEqual(
    counts.filter(([tag]) => /ai/i.test(tag)),
    [['ai', 2]],
  )
})

test('handles and names are found in any case, and a dropped version is named', async (t) => {
  const [ada, agent, twin] = [new ZyndAgent('ada'), new ZyndAgent('Tides'), new ZyndAgent(' tides')]
  assert.equal((await registerDeveloper(ada, { handle: 'ada-labs' })).status, 201)
  assert.equal((await register(agent, { developer_proof: proofOf(ada, agent), entity_name: 'tides' })).status, 201)
  await t.test('in paths and filters', async () => {
    for (const path of [
      'handles/Ada-Labs',
      'handles/@ada-labs%20/entities',
      'resolve/ADA-LABS/Tides',
      'names/Ada-Labs/TIDES/versions',
    ])
      assert.equal((await call(`${url}/v1/${path}`)).status, 200, path)
    for (const path of ['handles/Ada-Labs', 'names/Ada-Labs/Tides'])
      assert.match(String((await call(`${url}/v1/${path}/available`)).body.reason), /^held by/)
    assert.deepEqual(await search(url, { status: 'any', developer_handle: 'Ada-Labs' }), [agent.id])
    assert.equal((await call(`${url}/v1/entities?developer_handle=Ada-Labs`)).body.total, 1)
  })
  await t.test('N4: as display names', async () => {
    assert.equal((await register(twin, { developer_proof: proofOf(ada, twin) })).body.error, 'conflict_duplicate_name')
  })
  await t.test('twelve versions', async () => {
    const warnings: unknown[] = []
    for (let major = 1; major <= 12; major++) {
      const body = { entity_id: agent.id, entity_name: 'tides', developer_handle: 'ada-labs', version: `${major}.0` }
      warnings.push((await native('POST /v1/names', 'bind_name', ada, body)).body.warnings)
    }
    const dropped = (major: number): string[] => [
      `version "${major}.0" of tides was dropped: an entity keeps its latest 8 versions and releases of names`,
    ]
    assert.deepEqual(warnings, [...Array(8), ...[1, 2, 3, 4].map(dropped)])
  })
})

test('an answer names the members and parameters that were ignored', async () => {
  const [agent, developer] = [new ZyndAgent('typos'), new ZyndAgent('typist')]
  const ignored = (what: string, nearest: string): string[] => [
    `unknown ${what} was ignored; did you mean "${nearest}"?`,
  ]
  const registered = await register(agent, { sumary: 'typo' })
  assert.deepEqual([registered.status, registered.body.warnings], [201, ignored('field "sumary"', 'summary')])
  const update = (fields: JsonObject): Promise<Reply> =>
    native(`PUT /v1/entities/${agent.id}`, 'update', agent, { entity_id: agent.id, ...fields })
  assert.deepEqual((await update({ summary: 's', Tags: [] })).body.warnings, ignored('field "Tags"', 'tags'))
  assert.equal((await update({ summary: 't' })).body.warnings, undefined)
  assert.deepEqual(
    (await registerDeveloper(developer, { hadnle: 'a' })).body.warnings,
    ignored('field "hadnle"', 'handle'),
  )
  for (const path of ['entities', 'search'])
    assert.deepEqual(
      (await call(`${url}/v1/${path}?categroy=a`)).body.warnings,
      ignored('parameter "categroy"', 'category'),
    )
  const cluster = await fetch(`${url}/v1/cluster?天气=1`)
  assert.equal(cluster.headers.get('x-warning'), 'unknown parameter "\\u5929\\u6c14" was ignored')
  assert.deepEqual(Object(await cluster.json()).warnings, [])
  const described = await registerWith(new ZyndAgent('described'), { description: 'Reads invoices.' })
  assert.deepEqual(Object(await described.json()).warnings, ignored('field "description"', 'summary'))
})

test('a refusal names the field and the limit, and has no "409" for the SDK of Zynd', async () => {
  const agent = new ZyndAgent('refused')
  const skills = Array.from({ length: 300 }, (_, i) => `list_pull_request_${i}`)
  const tools = await (await registerWith(agent, { capability_summary: { skills } })).text()
  assert.match(tools, /capability_summary has \d+ bytes as JSON, at most 4 KiB/)
  const long = await (await registerWith(agent, { version: 'v'.repeat(409) })).text()
  assert.equal(JSON.parse(long).message, 'version has 409 characters, at most 64 are allowed')
  assert.doesNotMatch(tools + long, /409/)
  assert.match(await (await registerWith(agent, { version: 'v'.repeat(70_000) })).text(), /larger than 65536 bytes/)
})

test('a body that is not JSON is refused with the position or the encoding', async () => {
  const { id, signer } = new ZyndAgent('nobody')
  const paths = ['entities', 'search', 'developers', 'handles', 'names'].map((path) => ['POST', path])
  for (const [method = '', path] of [
    ...paths,
    ['PUT', `entities/${id}`],
    ['PUT', `developers/${developerIdOf(signer.publicKey)}`],
  ]) {
    const { status, body } = await call(`${url}/v1/${path}`, { method, body: '{\n  "name": "a",\n}' })
    assert.deepEqual(
      [status, body.message],
      [400, 'invalid body: line 2, column 14: a comma before } is not allowed'],
      path,
    )
  }
  const messageFor = async (body: Uint8Array, headers = {}): Promise<string> =>
    String((await call(`${url}/v1/search`, { method: 'POST', body: new Uint8Array(body), headers })).body.message)
  assert.match(await messageFor(Buffer.from('\uFEFF{}', 'utf16le')), /UTF-16/)
  assert.match(await messageFor(gzipSync('{}'), { 'content-encoding': 'gzip' }), /compressed/)
})
