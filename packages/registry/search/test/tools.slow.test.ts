/** Tools, long texts and weak answers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hashOfTools, type Tool } from '@rollcall/protocol'
import { type SearchDocument, SearchIndex, wantedTerms } from '@rollcall/search'
import { cases } from '@rollcall/testkit'
import * as fc from 'fast-check'
import { answerOf, documentOf, idOf, queryOf } from './documents.ts'

const withTools = (n: number, tools: readonly Tool[], fields: Partial<SearchDocument> = {}): SearchDocument =>
  documentOf(n, {
    tools:
      tools.length === 0 ? undefined : { text: JSON.stringify(tools), count: tools.length, hash: hashOfTools(tools) },
    ...fields,
  })

/** Returns the number of steps. */
const readAll = (index: SearchIndex): number => {
  let steps = 0
  while (index.readTools()) steps += 1
  return steps
}

const indexOf = (documents: readonly SearchDocument[]): SearchIndex => {
  const index = new SearchIndex()
  for (const document of documents) index.put(document)
  readAll(index)
  return index
}

const found = (index: SearchIndex, text: string) =>
  index.search(queryOf({ text })).hits.map((hit) => [hit.id, ...hit.matchedTools().map(({ name }) => name)])

/** Returns different words that are their own stems. */
const wordsFrom = (first: number, count: number): string =>
  Array.from({ length: count }, (_, i) => `w${first + i}`).join(' ')

test('F1: an entity is found by each text of its tools, and the hit names the tool', () => {
  const index = indexOf([
    withTools(1, [
      { name: 'get_current_weather', inputSchema: { description: 'hidden' } },
      { name: 'listInvoices', description: `${'and so on, '.repeat(900)}finally overdue` },
      { name: 'a', title: 'Barometer', tags: ['pressure', 7], examples: ['Will it thunder?'] },
      { name: 'b', description: `${'文'.repeat(2047)}天気${'文'.repeat(3000)}` },
      { name: 'find' },
    ]),
    documentOf(2),
  ])
  const expected = {
    getWeather: 'get_current_weather',
    forecasts_for_wether: 'get_current_weather',
    list_invoices: 'listInvoices',
    overdue: 'listInvoices',
    barometer: 'a',
    pressure: 'a',
    thunder: 'a',
    天気: 'b',
    find: 'find',
  }
  for (const [text, name] of Object.entries(expected)) assert.deepEqual(found(index, text), [[idOf(1), name]], text)
  assert.deepEqual(found(index, 'hidden'), [])
  assert.equal(index.search(queryOf({ text: 'overdue' })).hits[0]?.matchedTools()[0]?.description?.length, 200)
  assert.deepEqual(found(index, ''), [[idOf(1)], [idOf(2)]])
})

test('F1g: the exact name of a tool or a wanted skill comes first, and many tools do not', () => {
  const many = Array.from({ length: 999 }, (_, i) => ({ name: `tool_${i}`, description: 'Keeps a record.' }))
  const index = indexOf([
    withTools(1, [...many, { name: 'get_user' }]),
    withTools(2, [{ name: 'find_user' }, { name: 'kayak' }]),
    withTools(3, [{ name: 'get_user' }, { name: 'canoe' }]),
  ])
  assert.deepEqual(found(index, 'get_user')[0], [idOf(3), 'get_user'])
  assert.deepEqual(found(index, 'find_user')[0], [idOf(2), 'find_user'])
  assert.deepEqual(found(index, 'records'), [[idOf(1), 'tool_0', 'tool_1', 'tool_10']])
  for (const text of ['', 'user']) assert.equal(index.search(queryOf({ text, skills: ['canoe'] })).hits[0]?.id, idOf(3))
})

test('F1g: a long list is read once for all instances, in steps between which short lists are read', () => {
  const tools = Array.from({ length: 700 }, (_, i) => ({ name: `t${i}`, description: wordsFrom(100 * i, 100) }))
  const first = withTools(0, tools)
  const index = new SearchIndex()
  index.put(first)
  index.put(withTools(99, [{ name: 'kayak' }]))
  for (let i = 0; i < 300; i += 1) index.readTools()
  assert.deepEqual([found(index, 'kayak'), found(index, 'w5')], [[[idOf(99), 'kayak']], []])
  readAll(index)
  for (let n = 0; n < 50; n += 1) index.put({ ...first, id: idOf(n) })
  assert.equal(readAll(index), 0)
  index.remove(idOf(0))
  const hits = found(index, 'w69999')
  assert.deepEqual([hits.length, hits[0]], [49, [idOf(1), 't699']])
})

test('F1: results depend on the tools alone, not on their order, earlier lists or a restart', async () => {
  const word = fc.constantFrom('alpha', 'beta', 'gamma', 'delta', '天気')
  const text = fc.array(word, { minLength: 1, maxLength: 3 }).map((words) => words.join('_'))
  const tools = fc.array(fc.record({ name: text, description: text }), { maxLength: 3 })
  const change = fc.record({ n: fc.nat(4), list: fc.nat(4), steps: fc.nat(12) })
  await fc.assert(
    fc.property(fc.array(tools, { maxLength: 4 }), fc.array(change), text, (lists, history, asked) => {
      const index = new SearchIndex()
      const state = new Map<number, readonly Tool[]>()
      for (const { n, list, steps } of history) {
        const next = lists[list]
        if (next === undefined) {
          index.remove(idOf(n))
          state.delete(n)
        } else {
          index.put(withTools(n, next))
          state.set(n, next)
        }
        for (let i = 0; i < steps; i += 1) index.readTools()
      }
      readAll(index)
      const restored = new SearchIndex()
      for (const part of index.save()) {
        if (part.kind === 'terms') restored.restoreTerms(part)
        else
          restored.restoreDocuments(
            part,
            part.ids.map((id) => id && index.document(id)),
          )
      }
      readAll(restored)
      const built = indexOf([...state].map(([n, list]) => withTools(n, list.toReversed())))
      const query = queryOf({ text: asked })
      for (const other of [restored, built]) assert.deepEqual(answerOf(other, query), answerOf(index, query))
    }),
    cases(100),
  )
})

test('F1: the ends of the longest texts and queries count, also on later pages', () => {
  const index = indexOf([
    documentOf(1, { summary: `${'𠀀'.repeat(3990)} kayak` }),
    documentOf(2, { tags: [...wordsFrom(0, 99).split(' '), 'kayak'] }),
    documentOf(3, { capabilityWords: [`${'word '.repeat(200)}kayak`] }),
    ...[4, 5, 6, 7].map((n) => documentOf(n, { summary: wordsFrom(100, 300) })),
  ])
  const han = Array.from({ length: 1990 }, (_, i) => String.fromCodePoint(0x4e00 + i)).join('')
  for (const [text, total] of [
    [`${wordsFrom(100, 390)} kayak`, 7],
    [`${han} kayak`, 3],
  ] as const) {
    let page = index.search(queryOf({ text, limit: 1 }))
    const ids = page.hits.map(({ id }) => id)
    while (page.nextCursor !== undefined) {
      page = index.search(queryOf({ text, limit: 1, cursor: page.nextCursor }))
      ids.push(...page.hits.map(({ id }) => id))
    }
    assert.deepEqual([ids.length, new Set(ids).size], [total, total])
  }
})

test('F1h: all pages are weak if only a small part of the text is found', () => {
  const index = indexOf([1, 2].map((n) => documentOf(n, { summary: `Repairs databases. ${wordsFrom(0, 500)}` })))
  const text = 'repair a cracked violin'
  const { weak, nextCursor: cursor = '' } = index.search(queryOf({ text, limit: 1 }))
  const next = index.search(queryOf({ text, cursor }))
  assert.deepEqual([weak, next.weak, next.hits.length], [true, true, 1])
  assert.equal(index.search(queryOf({ text: 'violin' })).weak, true)
  for (const text of ['repair my database', '', idOf(1)]) assert.equal(index.search(queryOf({ text })).weak, undefined)
})

test('the filters by name and by tool ignore case, also where it separates words', () => {
  const names = ['anyhost', 'AnyHost', 'any-host']
  const index = indexOf(names.map((name, n) => withTools(n, [{ name }], { name })))
  for (const filter of ['name', 'tool'])
    for (const [text, expected] of [
      ['AnyHost', [0, 1, 2]],
      ['ANYHOST', [0, 1]],
      ['aNyHoSt', [0, 1]],
      ['any host', [1, 2]],
    ] as const) {
      const { hits } = index.search(queryOf({ [filter]: text }))
      assert.deepEqual(hits.map(({ id }) => id).sort(), expected.map((n) => idOf(n)).sort(), `${filter}=${text}`)
    }
})

test('X4: a name in camel case asks the links that have either form of it, and stays in the filter as it was', () => {
  const { clauses } = wantedTerms({ ...queryOf({}), name: 'AnyHost', tool: 'GetRain' })
  assert.deepEqual(clauses, [
    ['n:any host', 'n:anyhost'],
    ['o:get rain', 'o:getrain'],
  ])
  const terms = [...indexOf([withTools(1, [{ name: 'GetRain' }], { name: 'AnyHost' })]).terms()]
  for (const term of clauses.flat()) assert.ok(terms.includes(term), term)
  // An index that was saved without the second form differs in its sample, and is built again.
  assert.match(JSON.stringify(new SearchIndex().sample()), /n:weather bot httpserver/)
})

const ISSUES = [{ name: 'create_issue' }, { name: 'close_issue' }, { name: 'fork' }]
const singles = (index: SearchIndex, text: string, among?: Set<string>) =>
  [...index.searchTools({ text, among }).matches].map(({ name, entityIds }) => [name, ...entityIds.toSorted()])

test('single tools are ranked once for all active documents that have them', () => {
  const index = indexOf([1, 2, 3].map((n) => withTools(n, ISSUES)))
  index.setStatus(idOf(3), 'inactive', 0)
  const ids = [idOf(1), idOf(2)].sort()
  assert.deepEqual(singles(index, 'create issue'), [
    ['create_issue', ...ids],
    ['close_issue', ...ids],
  ])
  assert.deepEqual(singles(index, 'fork', new Set([idOf(2)])), [['fork', idOf(2)]])
})

test('the name of a document raises its single tools', () => {
  const index = indexOf([withTools(1, ISSUES, { name: 'github' }), withTools(2, ISSUES, { name: 'jira' })])
  assert.deepEqual(singles(index, 'github create issue')[0], ['create_issue', idOf(1)])
  assert.deepEqual(singles(index, 'jira create issue')[0], ['create_issue', idOf(2)])
})

test('F1h: a search for single tools is weak if only a small part of the text is found', () => {
  const index = indexOf([withTools(1, ISSUES)])
  const texts = ['polish an antique silver dinner fork', 'violin', 'issue', '']
  assert.deepEqual(
    texts.map((text) => index.searchTools({ text }).isWeak),
    [true, true, false, false],
  )
})
