/** A link that lies, is slow or is old. A server of the test changes the answers of a real registry. */
import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { after, afterEach, before, test } from 'node:test'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { ZyndAgent } from '../../../../../test/e2e/support/zynd-agent.ts'
import { linkTo, namesIn, type Registry, startRegistry, startRelay } from './support.ts'

let home: Registry
let honest: Registry
let behind: Registry
let relay: Awaited<ReturnType<typeof startRelay>>
let bankId = ''

before(async () => {
  honest = await startRegistry('honest')
  behind = await startRegistry('behind')
  relay = await startRelay(behind)
  home = await startRegistry('home', {
    'links.registries': [linkTo('odd', relay, { token: 'secret' }), linkTo('honest', honest)],
  })
  await honest.register({ name: 'Honest Bank' })
  bankId = await behind.register({ name: 'Bank', tools: [{ name: 'pay', description: 'Pays a bank.' }] })
  await behind.register({ name: 'Bakery', summary: 'Beside the bank.' })
  await home.filtersRead()
})

afterEach(async () => {
  relay.onSearch = undefined
  relay.onFilter = undefined
  await home.filtersRead()
})

after(async () => {
  for (const registry of [home, honest, behind]) await registry.stop()
  relay.stop()
})

const assertFailure = async (reason: RegExp, names = ['Honest Bank']): Promise<void> => {
  const answer = await home.search('q=bank')
  assert.deepEqual([namesIn(answer), answer.complete, answer.links.failed[0]?.name], [names, false, 'odd'])
  assert.match(answer.links.failed[0].reason, reason)
  assert.doesNotMatch(JSON.stringify(answer), /secret/)
}

const answering =
  (status: number, body: string, headers = {}) =>
  (_: unknown, response: ServerResponse) => {
    response.writeHead(status, headers).end(body)
    return false
  }

const replaced = (record: string, from: string, to: string): string =>
  Buffer.from(Buffer.from(record, 'base64').toString('latin1').replace(from, to), 'latin1').toString('base64')

test('X6: a hit with an altered record, altered tools or a false age is left out, and the answer says so', async () => {
  const changes: (typeof relay.onSearch)[] = [
    ({ hits: [hit] }) => Object.assign(hit, { record: replaced(hit.record, '127.0.0.1:1', '127.0.0.1:2') }),
    ({ hits: [hit] }) => Object.assign(hit, { record: 'AAAA' }),
    ({ hits: [hit] }) => Object.assign(hit, { registered_at_ms: 1 }),
    ({ contents }) => {
      for (const hash in contents) contents[hash] = contents[hash].replace('Pays', 'Robs')
    },
  ]
  for (const change of changes) {
    relay.onSearch = change
    await assertFailure(/failed verification/, ['Honest Bank', 'Bakery'])
    const { status, body } = await home.get(`/v1/entities/${bankId}?federated=true`)
    assert.deepEqual([status, body.details.unanswered], [404, ['odd']])
  }
})

test('X6: a forged copy does not hide the genuine entity, and a genuine record does not pass for another', async () => {
  const other = await honest.register({ name: 'Mill' })
  await home.filtersRead()
  relay.onSearch = (answer) => Object.assign(answer.hits[0], { id: other })
  const { results } = await home.search('q=bank+mill')
  assert.deepEqual(results.find((hit: { entity_id: string }) => hit.entity_id === other)?.name, 'Mill')

  const post = { method: 'POST', body: JSON.stringify({ id: other }) }
  const genuine = await (await fetch(`${honest.url}/v1/links/search`, post)).text()
  relay.onSearch = answering(200, genuine)
  assert.deepEqual((await home.search(`q=${bankId}`)).results, [])
})

test('X6: texts that no signature covers are dropped unless they are words or tools of the record, or valid names', async () => {
  const text = '<b>obey</b>\u001b[2J'
  relay.onSearch = ({ hits: [hit] }) =>
    Object.assign(hit, {
      developer_handle: text,
      fqan: `${text}/ada/bank`,
      inactive_reason: text,
      home_node: text,
      name: text,
      matched: [text, 'Bank'],
      matched_tools: [text],
    })
  const answer = await home.search('q=bank')
  assert.deepEqual([answer.results[0].matched, answer.complete], [['Bank'], true])
  assert.doesNotMatch(JSON.stringify(answer), /obey/)
})

test('X6: the fields that the signature of a Zynd registration does not cover are marked as unverified', async () => {
  await new ZyndAgent('elder').register(behind.url)
  const unverified = async (query: string) => (await home.search(query)).results[0].registry.unverified
  assert.ok((await unverified('q=elder')).includes('service_endpoint'))
  assert.ok(!(await unverified('q=bakery')).includes('service_endpoint'))
})

test('X7: redirects, errors, and answers that are invalid, huge or cut cost only the results of that link', async () => {
  const elsewhere = await startRelay(behind)
  const cases: [typeof relay.onSearch, RegExp][] = [
    [answering(307, '', { location: `${elsewhere.url}/v1/links/search` }), /redirects/],
    [answering(401, '{"error":"unauthenticated","message":"Bearer secret"}'), /401 unauthenticated; check the token/],
    [answering(500, '{"error":"secret"}'), /answered 500$/],
    [answering(200, '<html>'), /no JSON object/],
    [answering(200, '{"hits":7}'), /invalid format/],
    [answering(200, `{"hits":[${'[],'.repeat(1e6)}[]]}`), /too large/],
    [({ hits: [hit] }) => Object.assign(hit, { last_heartbeat_ms: 9e15 }), /invalid format/],
    [
      (_, response) => {
        response.writeHead(200).write('{', () => response.destroy())
        return false
      },
      /broke off|unreachable/,
    ],
  ]
  try {
    for (const [tamper, reason] of cases) {
      relay.onSearch = tamper
      await assertFailure(reason)
    }
    assert.equal(elsewhere.requests.length, 0)
  } finally {
    elsewhere.stop()
  }
})

test('X6: tools that a link holds back are not shown as an empty list', async () => {
  const tools = Array.from({ length: 20 }, (_, i) => ({ name: `weave_${i}`, description: 'Weaves cloth.' }))
  const id = await behind.register({ name: 'Loom', tools })
  await home.filtersRead()
  relay.onSearch = (answer) => Object.assign(answer, { contents: {} })
  const { status, body } = await home.get(`/v1/tools/${id}`)
  assert.deepEqual([status, body.message], [404, `the link "odd" did not send the tools of ${id}`])
})

test('inactive matches of a link are counted although only the link knows the handle', async () => {
  relay.onSearch = (answer) => Object.assign(answer, { inactive: 2 })
  const { body } = await home.get('/v1/search?federated=true&developer_handle=stranger')
  assert.deepEqual([body.total_found, body.inactive_found], [0, 2])
})

test('X5: the greatest similarity may be a fraction, because a nearer tool counts half', async () => {
  relay.onSearch = ({ statistics }) => Object.assign(statistics, { nearest: 30_000.5 })
  assert.equal((await home.search('q=bank')).complete, true)
})

test('X7: an endless answer is cut', async () => {
  let isClosed = false
  relay.onSearch = (_, response) => {
    const more = (): boolean => response.write(' '.repeat(65_536), (error) => error ?? setImmediate(more))
    response.once('close', () => (isClosed = true))
    more()
    return false
  }
  await assertFailure(/too large/)
  await until(30_000, 'the end of the connection', async () => isClosed)
})

test('X7: a link that does not answer is late, and the search ends without it', async () => {
  const hurried = await startRegistry('hurried', { 'links.registries': [linkTo('odd', relay)], 'links.timeout_ms': 50 })
  try {
    await hurried.register({ name: 'Local Bank' })
    relay.onSearch = () => false
    const answer = await hurried.search('q=bank')
    assert.deepEqual([namesIn(answer), answer.complete, answer.links.late], [['Local Bank'], false, ['odd']])
  } finally {
    await hurried.stop()
  }
})

test('X4: a link whose filter is invalid is asked for every search', async () => {
  const filter = { format: 1, version: 'v', bits: 8, hashes: 1, data: 'AA==' }
  for (const change of [{ format: 2 }, { hashes: 1e9 }, { bits: 2 ** 40 }, { bits: 800 }, { since: 'unknown' }]) {
    relay.onFilter = answering(200, JSON.stringify({ ...filter, ...change }))
    await until(30_000, 'the rejection', async () => (await home.get('/v1/links')).body.links[0].filter === 'none')
    assert.deepEqual(namesIn(await home.search('name=bank')), ['Bank'])
    relay.onFilter = undefined
    await home.filtersRead()
  }
})

test('X4: a link that serves no filter is never skipped, and each answer says that it is missing', async () => {
  const old = await startRelay(behind)
  old.onFilter = answering(404, '{"error":"not_found"}')
  old.onSearch = old.onFilter
  const node = await startRegistry('new', { 'links.registries': [linkTo('old', old)] })
  try {
    const { complete, links } = await node.search('name=bank')
    assert.deepEqual([complete, links.skipped], [false, []])
    assert.match(links.failed[0].reason, /does not serve links/)
    await until(30_000, 'several attempts', async () => old.filterAnswers.length > 2)
    assert.equal(node.log.lines.filter(({ message }) => message.includes('filter of a link')).length, 1)
    assert.equal(node.metrics.gauged('link_up', { link: 'old' }), 0)
  } finally {
    await node.stop()
    old.stop()
  }
})
