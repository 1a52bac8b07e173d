/** Fields that programs of earlier releases send at each start. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, type TestContext, test } from 'node:test'
import { generateSeed, nobleSigner, RollcallClient, systemClock } from '@rollcall/client'
import { readKeyFile } from '@rollcall/identity/node'
import {
  canonicalJson,
  developerIdOf,
  FIELDS,
  formatKey,
  formatSignature,
  type Json,
  type JsonObject,
  LIMITS,
  textsIn,
  utf8,
} from '@rollcall/protocol'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { runPython, withoutPython } from './support/python-sources.ts'
import { call, ZyndAgent } from './support/zynd-agent.ts'

const cluster = new LocalCluster()
const server = createServer((_, response) => response.end('ok')).listen(0, '127.0.0.1')
after(() => Promise.all([cluster.clear(), server.close()]))
const [{ url }] = await Promise.all([cluster.start('a', []), once(server, 'listening')])
const { port } = server.address() as AddressInfo

let latestMs = 0
/** A node rejects an operation with the time of the previous one. */
const clock = { ...systemClock, wallMs: () => (latestMs = Math.max(Date.now(), latestMs + 1)) }

const newClient = (warnings: string[] = []): RollcallClient =>
  new RollcallClient({
    registries: [url],
    signer: nobleSigner(generateSeed()),
    clock,
    onWarning: (text) => warnings.push(text),
  })

test('a URL on which a server only listens is accepted, with a warning and a note', async () => {
  for (const host of ['0.0.0.0', '[::]']) {
    const [agent, address] = [new ZyndAgent(`listens on ${host}`), `http://${host}:${port}`]
    const registered = await agent.register(url, { entity_url: address })
    assert.equal(registered.status, 201)
    assert.match(String(registered.body.warnings), /^entity_url has the host .*callers can reach$/)
    const shown = async (): Promise<JsonObject> => (await call(`${url}/v1/entities/${agent.id}`)).body
    assert.deepEqual([(await shown()).url_warning], registered.body.warnings)
    const updated = await agent.update(url, { entity_url: `http://127.0.0.1:${port}`, service_endpoint: address })
    assert.match(String(updated.body.warnings), /^service_endpoint has the host/)
    assert.match(String((await shown()).url_warning), /^service_endpoint has the host/)
  }
})

test('run starts its command with a URL on which a server only listens', () =>
  atBuiltDesk(async (desk) => {
    const args = ['--registry', url, '--name', 'listener', '--url', `http://0.0.0.0:${port}`, '--drain', '0']
    const running = desk.start(['run', ...args, '--', 'sh', '-c', 'echo started; exec sleep 600'])
    for (const line of [/is running/, /started/, /callers can reach/]) await running.printed(line)
    assert.match((await desk.call(['info', '--registry', url])).stdout, /warning +entity_url has the host 0\.0\.0\.0/)
    running.kill('SIGTERM')
    await running.ended
  }))

test('run checks a URL that only some callers can use', () =>
  atBuiltDesk(async (desk) => {
    for (const [address, ...check] of [
      [`http://127.0.0.1:${port}/a b`],
      [`http://127.0.0.1:${port}/a b`, '--check', '/health'],
      [`http://127.1:${port}`],
    ] as const) {
      const args = ['--registry', url, '--name', 'lenient', '--url', address, ...check, '--drain', '0']
      const { code, stdout, stderr } = await desk.start(['run', ...args, '--', 'echo', 'started']).ended
      assert.equal(code, 0, stderr)
      assert.match(stdout, /started/)
    }
  }))

const withPassword = (password: string): string => `http://ada:${password}@127.0.0.1:${port}/a`

/** Runs `work` while the node admits any `entity_url`, as release 0.1.0 did. */
const asEarlierNode = async <T>(t: TestContext, work: () => Promise<T>): Promise<T> => {
  const { mock } = t.mock.method(FIELDS.entity_url.type, 'problem', () => undefined)
  return work().finally(() => mock.restore())
}

test('V2: a stored URL that is refused today survives a restart, and no new one is accepted', async (t) => {
  for (const stored of [withPassword('made-up-word'), 'http://agent.invalid:0/a b']) {
    const warnings: string[] = []
    const [client, fields] = [newClient(warnings), { name: 'stored', entity_url: stored }]
    await asEarlierNode(t, () => client.ensure(fields))
    warnings.length = 0
    const { entity } = await client.ensure({ ...fields, summary: 'Changed.' })
    assert.equal(entity.summary, 'Changed.')
    assert.match(String(warnings), /^entity_url has a (?:user name or password|space)/)
    assert.doesNotMatch(JSON.stringify(entity) + warnings, /made-up/)
    for (const other of [{ entity_url: withPassword('another') }, { openapi_url: stored }])
      await assert.rejects(client.ensure({ ...fields, ...other }), { code: 'validation_failed' })
  }
})

test('Python restarts with a stored URL that has a password', { skip: withoutPython }, (t) =>
  atBuiltDesk(async (desk) => {
    const ensure = (password: string): Promise<string> =>
      runPython(`
client = Client("${url}", Key.load_or_create("${desk.path('key.json')}"))
print(outcome(lambda: client.ensure("python", entity_url="${withPassword(password)}")["name"]))`)
    await asEarlierNode(t, () => ensure('made-up-word'))
    assert.equal(await ensure('made-up-word'), 'python\n')
    assert.match(await ensure('another'), /has a user name or password/)
  }),
)

test('run restarts with a stored URL that has a password', (t) =>
  atBuiltDesk(async (desk) => {
    await desk.call(['register', '--registry', url, '--name', 'wrapped', '--url', `http://127.0.0.1:${port}`])
    const key = await readKeyFile(desk.path('.rollcall/key.json'))
    const signer = nobleSigner(key.ok ? key.value.seed : assert.fail(key.message))
    const owner = new RollcallClient({ registries: [url], signer })
    await asEarlierNode(t, () => owner.ensure({ entity_url: withPassword('made-up-word') }))
    const args = ['--registry', url, '--name', 'wrapped', '--url', withPassword('made-up-word'), '--drain', '0']
    const running = desk.start(['run', ...args, '--', 'sleep', '600'])
    await running.printed(/is running/)
    running.kill('SIGTERM')
    assert.doesNotMatch(JSON.stringify(await running.ended), /made-up/)
  }))

test('V2: a value of another type is refused, and named in a warning in the form of Zynd', async () => {
  const fields = {
    labels: { replicas: 3, env: 'prod' },
    tools: ['search', { name: 'fetch' }],
    instructions: ['Be brief.'],
    transport: { type: 'http' },
    observed_by: 7,
    relay_allow: true,
  }
  const [client, agent] = [newClient([]), new ZyndAgent('types')]
  const named = (texts: unknown): string[] => textsIn(texts as Json).map((text) => text.split(' ')[0] ?? '')
  // The client sends tools beside the signed text, and Zynd's form has them in it.
  for (const write of ['registration', 'update']) {
    for (const [field, value] of Object.entries(fields))
      await assert.rejects(
        client.ensure({ name: 'types', [field]: value }),
        { code: 'validation_failed', details: { field } },
        write,
      )
    await client.ensure({ name: 'types' })
  }
  assert.equal((await agent.register(url)).status, 201)
  assert.deepEqual(named((await agent.update(url, fields)).body.warnings), Object.keys(fields))
})

test('V2: labels, a transport and a watcher beyond their limits are kept, with a warning', async () => {
  const many = Object.fromEntries(Array.from({ length: LIMITS.labelsMax + 1 }, (_, at) => [`key-${at}`, 'a']))
  const long = 'x'.repeat(LIMITS.labelValueCharsMax + 1)
  const warnings: string[] = []
  const client = newClient(warnings)
  for (const [field, value] of [
    ['labels', many],
    ['labels', { [long]: 'a' }],
    ['labels', { note: long }],
    ['transport', long],
    ['observed_by', long],
  ] as const) {
    const { entity } = await client.ensure({ name: 'beyond', [field]: value })
    assert.deepEqual(entity[field], value)
    assert.match(
      String(warnings.splice(0)),
      new RegExp(`^${field} has [^;]*(?:; expected [^;]*)?; the value is kept anyway$`),
    )
  }
})

test('a URL or a key of a label that only some callers can use is kept, with a warning', async () => {
  for (const [fields, warning] of [
    [{ entity_url: 'http://agent.invalid/a b' }, /^entity_url has a space/],
    [{ entity_url: 'http://agent.invalid:' }, /^entity_url has the port ""/],
    [{ entity_url: `http://127.1:${port}` }, /^entity_url has the host "127.1"/],
    [{ labels: { 'Team Name': 'a' } }, /^labels has the key "Team Name".*the filter label cannot select it$/],
  ]) {
    const warnings = []
    const { entity } = await newClient(warnings).ensure({ name: 'odd', ...fields })
    assert.match(String(warnings), warning)
    assert.deepEqual(entity.labels, fields.labels)
  }
  await assert.rejects(newClient().ensure({ name: 'odd', entity_url: 'http://agent.invalid --flag' }), /has a space/)
})

test('the URL of a developer that only some callers can use is kept, with a warning', async () => {
  const signer = nobleSigner(generateSeed())
  const [id, key] = [developerIdOf(signer.publicKey), formatKey(signer.publicKey)]
  const signatureOf = (text: string): string => formatSignature(signer.sign(utf8(text)))
  const fields = { github: '', name: 'Ada', profile_url: 'http://ada.invalid/a b', public_key: key }
  const body = JSON.stringify({ ...fields, signature: signatureOf(canonicalJson(fields)) })
  const registered = await call(`${url}/v1/developers`, { method: 'POST', body })
  assert.match(String(registered.body.warnings), /^profile_url has a space/)
  const update = async (changed: JsonObject): Promise<Json | undefined> => {
    const text = JSON.stringify(changed)
    const headers = { authorization: `Bearer ${signatureOf(text)}` }
    const updated = await call(`${url}/v1/developers/${id}`, { method: 'PUT', headers, body: text })
    assert.equal(updated.status, 200)
    return updated.body.warnings
  }
  assert.match(String(await update({ profile_url: 'http://ada.invalid:' })), /^profile_url has the port ""/)
  assert.equal(await update({ profile_url: '' }), undefined)
})

test('Python is told of a value beyond its limit once', { skip: withoutPython }, async () => {
  const printed = await runPython(`
import logging, sys
logging.basicConfig(stream=sys.stdout, format="%(message)s")
Client("${url}", Key.generate()).ensure("python-types", transport="x" * 200)`)
  assert.match(printed, /^transport has 200 characters.*\n$/)
})

test('a search refuses an invalid filter, and names it', async () => {
  const invalid = {
    version: 1,
    labels: { replicas: 3 },
    all_tags: [1],
    tags: [1],
    tool: ['a'],
    service: {},
    group: 'team',
  }
  for (const [name, value] of Object.entries(invalid)) {
    const { status, body } = await call(`${url}/v1/search`, { method: 'POST', body: JSON.stringify({ [name]: value }) })
    assert.equal(status, 422, name)
    assert.match(JSON.stringify(body), new RegExp(name))
  }
})

test('only a transport of MCP makes an entity an MCP server', async () => {
  for (const [transport, isMcp] of [
    ['grpc', false],
    ['http', false],
    ['SSE', true],
    ['streamable-http', true],
  ] as const) {
    const fields = { name: `by-${transport}`, entity_url: `http://127.0.0.1:${port}`, transport }
    const { entity } = await newClient().ensure(fields)
    const { body } = await call(`${url}/v1/search?status=any&tag=mcp&name=${fields.name}`)
    const card = await fetch(`${url}/v1/entities/${entity.entity_id}/server-card`)
    assert.deepEqual([body.total_found === 1, card.ok, entity.transport], [isMcp, isMcp, transport], transport)
  }
})
