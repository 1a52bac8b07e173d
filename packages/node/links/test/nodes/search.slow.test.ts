/** One registry with three links. Runtimes and gateways are real. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, test } from 'node:test'
import { nativeOperationBytes, parseKey, parseSignature } from '@rollcall/protocol'
import { inlineVerifier } from '@rollcall/testkit'
import xxhash from 'xxhash-wasm'
import { NativeSession } from '../../../../../test/e2e/support/native-agent.ts'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { ZyndAgent } from '../../../../../test/e2e/support/zynd-agent.ts'
import { clientOf, linkTo, namesIn, type Registry, startRegistry, startRelay, TEAM } from './support.ts'

let home: Registry
let east: Registry
let west: Registry
let partner: Registry
let beyond: Registry
let relay: Awaited<ReturnType<typeof startRelay>>
const ids = { tides: '', ledger: '' }
const CARD = { name: 'Harbor', skills: [] }
const agent = createServer((_, response) => response.end(JSON.stringify(CARD)))
const TOOL = { name: 'get_tide_table', description: 'Returns the times of high water.' }

before(async () => {
  await once(agent.listen(0, '127.0.0.1'), 'listening')
  beyond = await startRegistry('beyond')
  east = await startRegistry('east', { 'links.registries': [linkTo('beyond', beyond)] })
  west = await startRegistry('west')
  partner = await startRegistry('partner')
  relay = await startRelay(partner)
  home = await startRegistry('home', {
    'cards.allow_private_addresses': true,
    'links.registries': [
      linkTo('east', east),
      linkTo('west', west),
      linkTo('partner', relay, { token: 'token-of-the-link', allow: 'token' }),
      linkTo('board', partner, { teams: [TEAM] }),
    ],
  })
  const entity_url = `http://127.0.0.1:${(agent.address() as AddressInfo).port}`
  const summary = 'Knows the sea. '.repeat(200)
  ids.tides = await east.register({ name: 'Harbor', tags: ['marine'], tools: [TOOL], summary, entity_url })
  ids.ledger = await partner.register({ name: 'Ledger', summary: 'Keeps secret accounts.' })
  await beyond.register({ name: 'Far Harbor', tags: ['marine'] })
  await west.register({ name: 'Orchard', summary: 'Counts apples.' })
  await home.register({ name: 'Pier', summary: 'Stands in a harbor.' })
  await Promise.all([home.filtersRead(), east.filtersRead()])
})

after(async () => {
  for (const registry of [home, east, west, partner, beyond]) await registry.stop()
  relay.stop()
  agent.close()
})

test('X4: a search by id, name, tag or tool asks only the links whose filter may contain it', async () => {
  const sent = relay.searches()
  for (const query of [`q=${ids.tides}`, 'name=HARBOR', 'tag=marine,other', 'all_tags=marine', 'tool=Get-Tide-Table']) {
    const answer = await home.search(query, 'searcher')
    assert.deepEqual(namesIn(answer), ['Harbor'], query)
    assert.deepEqual(answer.links, { asked: ['east'], skipped: ['west', 'partner'], late: [], failed: [] }, query)
    assert.equal(answer.complete, true)
  }
  assert.deepEqual((await home.search('tool=harbor')).links.asked, [], 'the name of an entity is not that of a tool')
  assert.equal(relay.searches(), sent)
})

test('X3, X4: a text asks all links, first those that have its words, and none of their links', async () => {
  assert.deepEqual((await home.search('q=apples')).links.asked, ['west', 'east'])
  const answer = await home.search('q=harbor')
  assert.deepEqual([namesIn(answer), answer.total_found], [['Harbor', 'Pier'], 2])
  const { local_results, federated_results, peers_queried } = answer.search_stats
  assert.deepEqual([local_results, federated_results, peers_queried], [1, 1, 2])
  assert.deepEqual(namesIn(await east.search('q=harbor')), ['Harbor', 'Far Harbor'])
})

test('X6: a foreign hit names its registry and carries operations that anyone can verify', async () => {
  const [hit] = (await home.search('q=tide')).results
  assert.deepEqual([hit.registry.name, hit.registry.url, hit.matched_tools], ['east', east.url, [TOOL]])
  assert.ok(['status', 'developer_handle'].every((member) => hit.registry.unverified.includes(member)))
  const [own] = (await east.get('/v1/search?status=any&q=tide')).body.results
  for (const member of ['summary', 'tools_hash', 'home_registry', 'signature']) assert.equal(hit[member], own[member])
  const [{ kind, payload, signature }] = hit.operations
  const [key = assert.fail(), signed = assert.fail()] = [parseKey(hit.public_key), parseSignature(signature)]
  assert.equal(await inlineVerifier.verify(key, nativeOperationBytes(kind, payload), signed), true)
})

test('X1: the served filter has the bits that the specification names', async () => {
  const { h32 } = await xxhash()
  const { bits, hashes, data } = (await east.get('/v1/links/filter')).body
  const bytes = Buffer.from(data, 'base64')
  const has = (term: string): boolean =>
    Array.from(
      { length: hashes },
      (_, i) => (h32(term, 0x34567891) + i * h32(term, 0x34567892) + (i ** 3 - i) / 6) % bits,
    ).every((bit) => ((bytes[bit >> 3] ?? 0) >> (bit & 7)) & 1)
  assert.deepEqual(
    [ids.tides, 'n:harbor', 't:marine', 'o:get tide table', 'water', 'sea'].filter((term) => !has(term)),
    [],
  )
  assert.equal(has('n:far harbor'), false)
})

test('X3: a question with an unknown filter is rejected', async () => {
  const ask = async (more: object) => {
    const body = JSON.stringify({ search: { text: '', status: 'any', limit: 1, ...more } })
    return (await fetch(`${east.url}/v1/links/search`, { method: 'POST', body })).status
  }
  assert.deepEqual([await ask({}), await ask({ color: 'red' }), await ask({ limit: 1_001 })], [200, 422, 422])
})

test('F2, X2: a new entity is in the filter at once, and links fetch only the changes', async () => {
  const whole = relay.filterAnswers.find(({ status }) => status === 200)?.bytes ?? 0
  relay.filterAnswers.length = 0
  await partner.register({ name: 'Newcomer', tools: [{ name: 'greet' }] })
  await home.filtersRead()
  assert.deepEqual(namesIn(await home.search('tool=greet', 'searcher')), ['Newcomer'])
  await until(30_000, 'an unchanged filter', async () => relay.filterAnswers.at(-1)?.status === 304)
  const changes = relay.filterAnswers.filter(({ status }) => status === 200)
  assert.ok(changes.length > 0 && changes.every(({ bytes }) => bytes < whole / 2), JSON.stringify([whole, changes]))
})

test('X8: callers learn nothing of links that they may not use', async () => {
  const usable = async (token?: string) => (await home.search('q=ledger', token)).links.asked.sort()
  assert.deepEqual(await usable(), ['east', 'west'])
  assert.deepEqual(await usable('registrar'), ['east', 'west'])
  assert.deepEqual(await usable('searcher'), ['east', 'partner', 'west'])
  assert.deepEqual(await usable('member'), ['board', 'east', 'partner', 'west'])
  const paths = ['?federated=true', '?registry=partner', '/card', '/card/check'].map(
    (end) => `/v1/entities/${ids.ledger}${end}`,
  )
  for (const path of [...paths, `/v1/entities/${ids.ledger}`, `/v1/tools/${ids.ledger}`])
    assert.equal((await home.get(path)).status, 404, path)
  assert.doesNotMatch(JSON.stringify(await home.get('/v1/links')), /partner|board/)
})

test('X8: no proxy may keep the card of a foreign entity, because its next caller may lack the right to the link', async () => {
  const entity_url = `http://127.0.0.1:${(agent.address() as AddressInfo).port}`
  const id = await partner.register({ name: 'Vault', entity_url })
  await home.filtersRead()
  const { status, headers } = await fetch(`${home.url}/v1/entities/${id}/card`, {
    headers: { 'x-consul-token': 'searcher' },
  })
  assert.deepEqual([status, headers.get('cache-control')], [200, 'no-store'])
})

test('X7: a link gets its own token and never that of the caller, and nobody else sees it', async () => {
  const answers = [await home.search('q=ledger', 'searcher'), await home.get('/v1/links', 'member')]
  assert.deepEqual(
    [...new Set(relay.requests.map(({ headers }) => headers.authorization))],
    ['Bearer token-of-the-link'],
  )
  assert.doesNotMatch(JSON.stringify(relay.requests.map(({ headers }) => headers)), /searcher|member/)
  assert.doesNotMatch(JSON.stringify([answers, home.log.lines]), /token-of-the-link/)
})

test('X9: the entity, the card and the tools of a foreign hit are found at this node', async () => {
  await home.search('name=harbor')
  const { body } = await home.get(`/v1/entities/${ids.tides}`)
  assert.deepEqual([body.registry.name, body.tools], ['east', [TOOL]])
  assert.deepEqual((await home.get(`/v1/entities/${ids.tides}/card`)).body, CARD)
  assert.deepEqual((await home.get(`/v1/tools/${ids.tides}`)).body.tools, [TOOL])
  assert.deepEqual((await home.search('name=harbor&enrich=true')).results[0].card, CARD)
  assert.equal((await home.get(`/v1/entities/${ids.tides}?consistency=local`)).status, 404)
})

test('X9: an entity that moves here is not found in its old registry, so that its client registers it', async () => {
  const id = await west.register({ name: 'Mover' })
  await home.filtersRead()
  assert.equal((await home.get(`/v1/entities/${id}`)).status, 404)
  assert.equal((await home.get(`/v1/entities/${id}?federated=true`)).body.registry.name, 'west')
})

test('X5: an entity in several registries is one result: the one here, or else the one that was signed last', async () => {
  const id = await east.register({ name: 'Twin', summary: 'first' })
  await west.register({ name: 'Twin', summary: 'first' })
  await clientOf(west.url, 'Twin').update(id, { summary: 'second' })
  await home.filtersRead()
  const shown = async (query: string) => {
    const { results, total_found } = await home.search(query)
    return [total_found, results.length, results[0].summary, results[0].registry?.name, results[0].also_in]
  }
  for (const query of ['q=twin', `q=${id}`]) assert.deepEqual(await shown(query), [1, 1, 'second', 'west', ['east']])
  await home.register({ name: 'Twin', summary: 'third' })
  for (const query of ['q=twin', `q=${id}`])
    assert.deepEqual(await shown(query), [1, 1, 'third', undefined, ['west', 'east']])
  assert.equal((await home.get(`/v1/entities/${id}?registry=east`)).body.summary, 'first')
})

test('X5: pages by cursor and by offset have the results of one long page, with and without a text', async () => {
  for (let i = 0; i < 36; i++) {
    const summary = `Prints ${'long '.repeat(i % 7)}pages${i % 5 === 0 ? ' in color' : ''}.`
    await ([home, east, east, west][i % 4] ?? home).register({ name: `Press ${i}`, tags: ['press'], summary })
  }
  await home.filtersRead()
  for (const query of ['q=color+pages&tag=press', 'tag=press']) {
    const all = namesIn(await home.search(`${query}&limit=100`))
    const paged: string[] = []
    for (let cursor = ''; cursor !== undefined;) {
      const page = await home.search(`${query}&limit=7&cursor=${cursor}`)
      paged.push(...namesIn(page))
      assert.equal(page.has_more, paged.length < 36)
      cursor = page.next_cursor
    }
    assert.deepEqual([paged, all.length], [all, 36])
    assert.deepEqual(namesIn(await home.search(`${query}&limit=5&offset=20`)), all.slice(20, 25))
  }
  assert.match((await home.search('offset=1000')).message, /ends after 1000 results/)
  assert.match((await home.search('cursor=abc')).message, /invalid cursor/)
})

test('X9: foreign entities enter no list and no view for proxies', async () => {
  const harbor = new ZyndAgent('Harbor')
  const session = await NativeSession.open(east.url, [harbor])
  try {
    await session.beat(harbor)
    assert.equal((await home.search('name=harbor')).results[0].status, 'active')
    await home.get(`/v1/entities/${ids.tides}/card`)
    for (const path of [
      '/v1/entities',
      '/v1/search',
      '/v1/catalog/services',
      '/v1/discovery/traefik',
      '/v1/discovery/prometheus',
      '/ard/agents',
    ]) {
      const [there, here] = [await east.get(path), await home.get(path)]
      assert.match(JSON.stringify(there.body), /harbor/i, path)
      assert.doesNotMatch(JSON.stringify(here.body), new RegExp(`"harbor|${ids.tides}`, 'i'), path)
    }
  } finally {
    session.socket.ws.terminate()
  }
})

test('without links, federated=true changes nothing', async () => {
  const timeless = async (query: string) =>
    JSON.stringify((await west.get(`/v1/search?status=any&limit=1&${query}`)).body).replace(
      /"(as_of|latency_ms)":[^,]+/g,
      '',
    )
  assert.equal(await timeless('federated=true'), await timeless(''))
})
