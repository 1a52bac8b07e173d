/** Who may call, and what strangers learn, in a private cluster. The agents connect to the first node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, type TestContext, test } from 'node:test'
import { DeveloperClient, RollcallClient } from '@rollcall/client'
import type { RunningNode } from '@rollcall/node'
import { type DeveloperId, developerIdOf, type Scope } from '@rollcall/protocol'
import { WebSocket } from 'ws'
import { metricsText, READABLE_METRICS } from '../../../../../../test/e2e/support/metrics.ts'
import { until, within } from '../../../../../../test/e2e/support/wait.ts'
import { configIn, newFolder, removeFolders } from '../../../../../node/node/test/node-kit.ts'
import { type AgentServer, startAgentServer } from './support/agent-server.ts'
import { bearer, developerProofJson, errorOf, expose, newSigner, RELAY, reachable, relayOf } from './support/exposed.ts'
import { addNode } from './support/nodes.ts'
import { idOfToken, tokensAt } from './support/tokens.ts'

const AUDIENCE = 'https://registry.example'
const nodes: RunningNode[] = []
const teamKey = newSigner()
const team = developerIdOf(teamKey.publicKey)
let server: AgentServer
let home: string
/** Relays of the other full node and of the edge node. */
let relays: [string, string]
let tokens: Record<'caller' | 'member' | 'reader', string>

const issuer = () => tokensAt(home, configIn(newFolder()))

const mint = async (scopes: readonly Scope[], teams: readonly DeveloperId[] = []): Promise<string> => {
  const token = await issuer().mint(scopes, teams)
  for (const relay of relays)
    await until(
      20_000,
      'a known token',
      async () => (await fetch(`${relay}/no/body`, { headers: bearer(token) })).status !== 401,
    )
  return token
}

before(async () => {
  server = await startAgentServer()
  // This issuer serves no keys, so none of its tokens is valid.
  const issuers = JSON.stringify([{ issuer: `http://127.0.0.1:${server.port}`, audiences: [AUDIENCE] }])
  const grants = JSON.stringify([{ claims: { sub: '*' }, scopes: ['call'] }])
  const start = (...settings: string[]) =>
    addNode(nodes, [
      RELAY,
      'access.read=token',
      `access.issuers=${issuers}`,
      `access.grants=${grants}`,
      READABLE_METRICS,
      ...settings,
    ])
  home = (await start()).url
  relays = [await relayOf(await start()), await relayOf(await start('node.mode=edge'))]
  await new DeveloperClient({ registries: [home], signer: teamKey }).register({ name: 'Billing', handle: 'billing' })
  const [caller, member, reader] = await Promise.all([mint(['call']), mint(['call'], [team]), mint(['search'], [team])])
  tokens = { caller, member, reader }
})

after(async () => {
  server?.close()
  await Promise.all(nodes.map((node) => node.stop()))
  removeFolders()
})

const exposedTo = async (t: TestContext, ...allow: string[]) => {
  const agent = await expose([home], server.port, { allow, token: tokens.reader })
  t.after(agent.stop)
  for (const relay of relays) await reachable(`${relay}/${agent.id}`, bearer(tokens.member))
  return agent
}

const subjectOf = (token: string): string => `token:${idOfToken(token)}`

test('R2: an agent allows tokens with the scope call, those of listed teams, or anyone', async (t) => {
  const callers = [{}, bearer(tokens.reader), bearer(tokens.caller), bearer(tokens.member), bearer('rcc_unknown')]
  for (const [allow, expected] of [
    [[], [401, 403, 200, 200, 401]],
    [['billing'], [401, 403, 403, 200, 401]],
    [['anyone'], [200, 200, 200, 200, 401]],
  ] as const) {
    const { id } = await exposedTo(t, ...allow)
    for (const relay of relays) {
      const answers = await Promise.all(callers.map((headers) => fetch(`${relay}/${id}/hello`, { headers })))
      assert.deepEqual(
        answers.map(({ status }) => status),
        expected,
        String(allow),
      )
    }
  }
})

test('R2: a stranger reaches an agent that allows anyone by its id, but not by a name that its owner never published', async (t) => {
  const signer = newSigner()
  const fields = { name: 'Payroll', developer_proof: developerProofJson(teamKey, signer.publicKey) }
  const agent = await expose([home], server.port, { allow: ['anyone'], token: tokens.reader, signer, fields })
  t.after(agent.stop)
  const { service_id: service } = await new RollcallClient({ registries: [home], token: tokens.reader }).service(
    'billing/payroll',
  )
  for (const relay of relays) {
    await reachable(`${relay}/billing/payroll`, bearer(tokens.reader))
    const statuses = [agent.id, 'billing/payroll', service].map(
      async (path) => (await fetch(`${relay}/${path}/hello`)).status,
    )
    assert.deepEqual(await Promise.all(statuses), [200, 401, 401])
  }
})

test('R2: the agent keeps to its own list if its record allows more', async (t) => {
  const { id, client } = await exposedTo(t, 'billing')
  await client.update(id, { relay_allow: ['anyone'] })
  await until(10_000, 'a refusal by the agent', async () => {
    const { message } = await errorOf(
      fetch(`${relays[0]}/${id}/hello`, { headers: { 'rollcall-teams': team, 'rollcall-scope': 'call' } }),
    )
    return message === 'the agent does not allow this caller'
  })
})

test('R2: a record whose list has no known entry allows nobody, and its owner is warned', async (t) => {
  const { id, client } = await exposedTo(t, 'anyone')
  const status = async () => (await fetch(`${relays[0]}/${id}/hello`, { headers: bearer(tokens.member) })).status
  for (const allow of [['billing'], []]) {
    await client.update(id, { relay_allow: ['anyone'] })
    await until(10_000, 'an allowed call', async () => (await status()) === 200)
    const { warnings } = await client.update(id, { relay_allow: allow })
    assert.match(String(warnings), /^relay_allow is not a list of .*; other entries allow nobody$/)
    await until(10_000, 'a refused call', async () => (await status()) === 403)
  }
})

test('R2: a caller that may not read cannot tell a connected, an offline and an unknown agent apart', async (t) => {
  const [connected, offline, open] = [
    await exposedTo(t, 'billing'),
    await exposedTo(t, 'billing'),
    await exposedTo(t, 'anyone'),
  ]
  await Promise.all([offline.tunnel.stop(), open.tunnel.stop()])
  for (const relay of relays) {
    for (const headers of [{}, bearer(tokens.caller)]) {
      const targets = [connected.id, offline.id, `zns:${'0'.repeat(32)}`, 'billing/unknown']
      const errors = await Promise.all(targets.map((target) => errorOf(fetch(`${relay}/${target}/`, { headers }))))
      assert.equal(new Set(errors.map((error) => JSON.stringify({ ...error, request_id: '' }))).size, 1)
    }
    for (const [id, headers] of [
      [offline.id, bearer(tokens.member)],
      [open.id, {}],
    ] as const)
      await until(
        5_000,
        'offline',
        async () => 'last_heartbeat' in (await errorOf(fetch(`${relay}/${id}/`, { headers }))).details,
      )
    assert.equal(
      (await errorOf(fetch(`${relay}/no/body`, { headers: bearer(tokens.reader) }))).summary,
      '404 entity_not_found',
    )
  }
})

test('R4: the agent learns who called, and gets its own Authorization but no token for a node', async (t) => {
  const { id } = await exposedTo(t, 'anyone')
  const jwt = (aud: string): string =>
    `Bearer eyJhbGciOiJFZERTQSJ9.${Buffer.from(JSON.stringify({ aud })).toString('base64url')}.c2ln`
  const own = bearer(tokens.member)
  const seenWith = async (headers: Record<string, string>) => {
    const seen = (await (await fetch(`${relays[1]}/${id}/echo`, { headers })).json()).headers
    assert.doesNotMatch(JSON.stringify(seen), /rc[ac]_/)
    return [seen['rollcall-caller'], seen['rollcall-teams'], seen.authorization]
  }
  const member = [subjectOf(tokens.member), team]
  assert.deepEqual(await seenWith({ authorization: `Bearer ${tokens.member}` }), [...member, undefined])
  assert.deepEqual(await seenWith({ ...own, authorization: 'Basic YTpi' }), [...member, 'Basic YTpi'])
  assert.deepEqual(await seenWith({ ...own, authorization: 'Bearer rca_of-another-node' }), [...member, undefined])
  assert.deepEqual(await seenWith({ ...own, authorization: jwt(`${AUDIENCE}/`) }), [...member, undefined])
  assert.deepEqual(await seenWith({ ...own, authorization: jwt(`${AUDIENCE}/mcp`) }), [...member, undefined])
  assert.deepEqual(await seenWith({ authorization: jwt('the-agent') }), ['anonymous', undefined, jwt('the-agent')])
})

test('the streams and WebSockets of a revoked token are closed', async (t) => {
  const { id } = await exposedTo(t)
  const token = await mint(['call'])
  const stream = await fetch(`${relays[0]}/${id}/events`, { headers: bearer(token) })
  const socket = new WebSocket(`${relays[1].replace('http', 'ws')}/${id}/socket`, { headers: bearer(token) })
  assert.equal(String((await once(socket, 'message'))[0]), `hello ${subjectOf(token)}`)
  const ended = Promise.all([assert.rejects(stream.text()), once(socket, 'close')])
  await issuer().revoke(token)
  await within(10_000, 'the end of both', ended)
  await until(5_000, 'the request canceled', async () => server.open.size === 0)
})

test('the metrics of a private node name neither teams nor agents', async (t) => {
  await exposedTo(t)
  const metrics = await metricsText(nodes[1]?.url ?? '')
  assert.match(metrics, /relay_calls_total\{team="",agent="",outcome="answered"\}/)
  assert.doesNotMatch(metrics, /exposed-|zns:/)
})
