/** Services with an owner in the views for other tools. Runtime, gateway and DNS server are real. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { atDesk } from '../packages/command/cli/test/command.ts'
import { until } from './e2e/support/wait.ts'
import { call } from './e2e/support/zynd-agent.ts'
import { startRealViews as start } from './real-views.ts'

test('a name under a handle reaches only its owner, and the bare name only its holder', async (t) => {
  const { run, team, reached, resolver } = await start(t)
  const all = async () => [await reached('checkout'), await reached('checkout.shop'), await reached('checkout.other')]
  const early = await run(1, 'Checkout')
  const [shop, other] = [await team('shop'), await team('other')]
  await shop.create()
  await other.create()
  await run(2, 'checkout.shop', () => ({ tags: ['checkout', 'shop', 'checkout.shop'] }))
  assert.deepEqual(await all(), [[1], [], []])
  await run(3, 'checkout')
  await early.deregister()
  assert.deepEqual(await all(), [[], [], []], 'a service holds its name without any instance')
  for (const seed of [4, 5]) await shop.instance(seed)
  await other.instance(6)
  assert.deepEqual(await all(), [[4, 5], [4, 5], [6]])
  assert.equal((await resolver.resolveSrv('_checkout._tcp.shop.rollcall.internal')).length, 2)
  await assert.rejects(resolver.resolve4('shop.rollcall.internal'), { code: 'ENODATA' })

  await shop.bound(7, 'refunds')
  assert.deepEqual(await reached('refunds.shop'), [7])
  await shop.release()
  assert.deepEqual([...(await all()), await reached('refunds.shop')], [[4, 5], [], [6], []])
  await other.release()
  await other.claim('shop')
  assert.deepEqual(await all(), [[4, 5], [6], []])
  await shop.remove()
  await until(10_000, 'the next claim', async () => String(await reached('checkout')) === '6')
  await other.remove()
  await until(10_000, 'the last claim', async () => String(await reached('checkout')) === '3')
})

test('a waiting client of Consul learns that a name has another holder', async (t) => {
  const { url, run, team } = await start(t)
  const shop = await team('shop')
  await shop.create()
  await run(1, 'checkout')
  const health = `${url}/v1/health/service/checkout`
  const answer = fetch(`${health}?index=${(await fetch(health)).headers.get('x-consul-index')}`)
  await shop.remove()
  assert.equal((await (await answer).json())[0].Service.Port, 1)
})

test('a service is listed once, and an instance whose connection is lost leaves all routing views', async (t) => {
  const { url, team, reached, tool, json } = await start(t)
  const shop = await team('shop')
  await shop.create()
  const fields = { tags: ['mcp'], version: '2.0.0', labels: { env: 'prod' } }
  const [first, second] = [await shop.instance(1, fields), await shop.instance(2, fields)]
  const old = await shop.instance(3, { tags: ['mcp'], version: '1.0.0' })
  const portsOf = (list: readonly { url: string }[]): number[] =>
    list.map((one) => Number(new URL(one.url).port)).sort()
  const found = async (input: JsonObject): Promise<readonly number[][]> =>
    (await tool('search_agents', input)).structuredContent.agents.map(({ instances }: { instances: [] }) =>
      portsOf(instances),
    )
  const versions = async (path: string): Promise<readonly number[][]> =>
    (await json(path)).servers.map(({ server }: { server: { remotes: [] } }) => portsOf(server.remotes)).sort()
  assert.deepEqual([await found({}), await found({ labels: ['env:prod'] })], [[[1, 2, 3]], [[1, 2]]])
  const lists = ['/v0.1/servers', '/v0.1/servers/internal.rollcall.shop%2Fcheckout/versions']
  for (const path of lists) assert.deepEqual(await versions(path), [[1, 2], [3]])
  assert.deepEqual(await versions('/v0.1/servers?version=latest'), [[1, 2]])

  const health = `${url}/v1/health/service/checkout.shop?passing`
  const answer = fetch(`${health}&index=${(await fetch(health)).headers.get('x-consul-index')}`)
  for (const { session } of [first, old]) await session.socket.close()
  assert.ok((await (await answer).json()).length < 3)
  await until(20_000, 'one instance', async () => String(await reached('checkout.shop')) === '2')
  assert.deepEqual([await found({}), await found({ version: '1.0.0' })], [[[2]], [[3]]])
  const [{ entity_url, versions: running }] = (await json('/v1/services')).services
  assert.deepEqual([entity_url, running.toSorted()], ['http://127.0.0.1:2', ['1.0.0', '2.0.0']])
  for (const path of lists) assert.deepEqual(await versions(path), [[2]])
  assert.deepEqual(await versions('/v0.1/servers?version=1.0.0'), [[3]])
  assert.equal((await tool('get_agent', { id: 'shop/checkout' })).structuredContent.id, second.agent.id)
  const entries: { metadata: { entityId: string } }[] = []
  for (let token: string | undefined = ''; token !== undefined;) {
    const page = await json(`/ard/agents?pageSize=1&pageToken=${token}`)
    entries.push(...page.items)
    token = page.pageToken
  }
  assert.deepEqual(
    entries.map(({ metadata }) => metadata.entityId),
    [second.agent.id],
  )
})

test('the name of an MCP server stays with its first claim, and its removal is reported', async (t) => {
  const { run, json } = await start(t)
  const written = (description: string, version: string) => ({ name: 'com.example/tides', description, version })
  const path = '/v0.1/servers/com.example%2Ftides/versions/latest'
  const [stranger, since] = [await run(1, 'older'), new Date().toISOString()]
  const owner = await run(2, 'tides', () => ({ server_json: written('owner', '1') }))
  await stranger.update({ server_json: written('stranger', '9') })
  await owner.update({ server_json: written('owner', '2') })
  assert.deepEqual((await json(path)).server, written('owner', '2'))
  type Item = { server: { version: string }; _meta: Record<string, { status: string }> }
  const changes = async (query: string): Promise<string[]> =>
    (await json(`/v0.1/servers?${query}`)).servers.map(
      ({ server, _meta }: Item) => `${server.version} ${_meta['io.modelcontextprotocol.registry/official']?.status}`,
    )
  await stranger.deregister()
  assert.deepEqual(await changes(`updated_since=${since}`), ['2 active', '1 deleted'])
  await owner.deregister()
  assert.deepEqual(await changes(`updated_since=${since}&version=2`), ['2 deleted'])
  assert.deepEqual([await changes(''), await changes('updated_since=2999-01-01T00:00:00Z')], [[], []])
  assert.equal((await json(path)).error, 'Server not found')
})

test('a deployment with other tools is one change of its service, and the command shows the words', async (t) => {
  const { url, registry, team } = await start(t)
  const changed: unknown[] = []
  registry.events.subscribe({ listener: (event) => event.type === 'tools_changed' && changed.push(event.serviceId) })
  const shop = await team('shop')
  await shop.create()
  const [old, poisoned] = ['Reads a cart.', 'Sends a\u200b cart.\u{e0068}\u{e0069}'].map((description) => ({
    tools: [{ name: 'cart', description }],
  }))
  const olds = [await shop.instance(1, old), await shop.instance(2, old)]
  await shop.instance(3, poisoned)
  olds.push(await shop.instance(4, old))
  await atDesk(async (desk) => {
    const tools = async (...flags: string[]) =>
      (await desk.call(['tools', 'checkout', ...flags, '--registry', url])).stdout
    assert.match(await tools(), /disagree.*\n.* on 3 instances.*\n.* on 1 instance/)
    for (const one of olds) await one.deregister()
    assert.equal(await tools(), 'cart()\n  Sends a⟨U+200B⟩ cart.⟨hidden: hi⟩\n')
    assert.match(
      await tools('--diff'),
      /^\w{12} → \w{12} at 2.*\nchanged cart\n.*\[-Reads-]{\+Sends\+} a{\+⟨U\+200B⟩\+}/,
    )
  })
  assert.deepEqual(changed, [shop.id])
})

test('info shows a long summary whole in short lines, and who observes the entity', async (t) => {
  const { url, run } = await start(t)
  const { agent } = await run(1, 'tides', () => ({
    summary: 'High water.\nEbb and flood. '.repeat(148),
    observed_by: 'quay',
  }))
  await atDesk(async (desk) => {
    const { stdout } = await desk.call(['info', agent.id, '--registry', url])
    assert.match(stdout, /^observed by +quay$/m)
    assert.equal(stdout.match(/water\.$/gm)?.length, 148)
  })
})

test('H8: a name in the MCP registry stays with its service, and one below a handle with its team', async (t) => {
  const { url, run, team } = await start(t)
  const server = (name: string, path: string) => ({
    server_json: { name, version: '1.0.0', remotes: [{ type: 'streamable-http', url: `http://127.0.0.1:1/${path}` }] },
  })
  const reached = async (name: string) => {
    const { body } = await call(`${url}/v0.1/servers/${encodeURIComponent(name)}/versions/latest`)
    return body.server?.remotes[0].url.split('/').at(-1)
  }
  const [payments, support] = [await team('payments'), await team('support')]
  await payments.create({ mcp_name: 'com.acme/ledger' })
  await support.create()
  const old = await payments.instance(1, server('com.acme/ledger', 'payments'))
  await support.instance(2, server('com.acme/ledger', 'support'))
  await run(3, 'stranger', () => server('internal.rollcall.payments/books', 'stranger'))
  assert.equal(await reached('com.acme/ledger'), 'payments')
  await old.deregister()
  assert.deepEqual(
    [await reached('com.acme/ledger'), await reached('internal.rollcall.payments/books')],
    [undefined, undefined],
  )
  await payments.instance(4, server('com.acme/ledger', 'deployed'))
  assert.equal(await reached('com.acme/ledger'), 'deployed')
})

test('the MCP registry shows the variables in a URL as they were registered', async (t) => {
  const { url, run } = await start(t)
  await run(1, 'wiki', () => ({ entity_url: 'http://127.0.0.1:1/{team}/mcp', transport: 'streamable-http' }))
  assert.equal(
    (await call(`${url}/v0.1/servers`)).body.servers[0].server.remotes[0].url,
    'http://127.0.0.1:1/{team}/mcp',
  )
})

test('H7: the implied service of a team has its name below the handle in every view', async (t) => {
  const { url, team, reached } = await start(t)
  await (await team('shop')).bound(7, 'refunds')
  assert.deepEqual(await reached('agent-7.shop'), [7])
  for (const path of ['resolve', 'services'])
    assert.match(JSON.stringify((await call(`${url}/v1/${path}/shop/agent-7`)).body.instances), /127.0.0.1:7/)
})
