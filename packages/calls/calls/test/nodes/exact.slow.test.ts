/** Arguments and results arrive as they were written, and the server decides what it takes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '@rollcall/testkit'
import { TYPED } from './support/by-hand.mjs'
import { company, eventually } from './support/company.ts'
import { BY_HAND, plainClient } from './support/servers.ts'

const { cluster, b, support, listed, byHand, editor, plainOf, watch } = await company()
const remote = await byHand({ IGNORES_OTHERS: 'yes' })
const SERVICES = [
  { name: 'remote', url: remote.url, callable: true },
  { name: 'local', ...BY_HAND, callable: true },
  { name: 'common', ...BY_HAND, callable: true, shared: true },
  { name: 'direct', url: remote.url },
]
await watch(SERVICES)
for (const { name } of SERVICES) await listed(name)
const model = await editor(support)
await eventually('the tunnel', async () => !(await model.call('remote:about')).isError)

const NUMBERS = [
  '1311768467463790321',
  '-0',
  '1.0',
  '1e400',
  '1E-400',
  '0.1000000000000000055511151231257827',
  '-9007199254740993',
]
const STRINGS = [
  '"\\ud800"',
  '"\\udfff\\ud800"',
  '"\\u0000"',
  '"\\\\"',
  '"\\"}],"',
  '"ø😀\u2028"',
  '"\\/"',
  '"data: \\n\\n"',
  '"$&"',
]
const NAMES = ['"a"', '"a"', '"A"', '"__proto__"', '"name"', '"2"', '"1"', '""', ...STRINGS]

const generated = (random, depth) => {
  const oneOf = (list) => list[Math.floor(random.next() * list.length)]
  const several = (make) => Array.from({ length: oneOf([0, 1, 2, 4]) }, make).join(oneOf([',', ' , ']))
  const inner = () => generated(random, depth - 1)
  const levels = oneOf([1, 40, 100])
  const leaves = [
    () => oneOf(NUMBERS),
    () => oneOf(STRINGS),
    () => oneOf(['null', 'true']),
    () => `${Math.floor(random.next() * 1e9)}7`.repeat(3).replace(/^0+/, ''),
  ]
  const nested = [
    () => `[${several(inner)}]`,
    () => `{${several(() => `${oneOf(NAMES)}: ${inner()}`)}}`,
    () => '['.repeat(levels) + inner() + ']'.repeat(levels),
  ]
  return oneOf(depth === 0 ? leaves : [...leaves, ...nested, ...nested])()
}

const callOf = (name, values) =>
  `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"${name}","arguments":${values}}}`

for (const name of ['remote', 'local', 'common'])
  test(`generated JSON reaches ${name} and comes back unchanged, by every way of calling`, async () => {
    const random = new SeededRandom(`exact ${name}`)
    const [own, general, api] = [
      plainOf(name),
      plainClient(`${b.url}/mcp`, support),
      plainClient(`${b.url}/v1/calls`, support),
    ]
    await Promise.all([own.begin(), general.begin()])
    for (let round = 0; round < 60; round++) {
      const values = `{"value":${generated(random, 4)}}`
      const wrapped = `{"id":"${name}:mirror","arguments":${values}}`
      const answers = [await own.send(callOf('mirror', values)), await general.send(callOf('call_tool', wrapped))]
      // The API takes less nesting.
      if (!values.includes('['.repeat(20))) answers.push(await api.send(wrapped))
      for (const { text } of answers)
        assert.ok(text.includes(`"arguments":${values}`) && text.includes('"odd":true'), `${values}\n${text}`)
    }
  })

test('the command keeps all digits, through a node and directly', async () => {
  for (const name of ['remote', 'direct'])
    for (const form of ['', ' --json']) {
      const { stdout } = await cluster.command(`call ${name} mirror -d {"parcel":1311768467463790321}${form}`, {
        ROLLCALL_TOKEN: support,
      })
      assert.match(stdout, /"parcel":1311768467463790321/, name)
    }
})

test('the server decides about all but a missing argument, and its error gets the schema', async () => {
  const odd = { count: '5', at: '2027-03-04T19:30:00', url: 'https://example.com/ø', name: 'Søren', note: null }
  assert.equal(await model.text('remote:typed', odd), 'taken')
  const missing = await model.call('remote:typed', {})
  assert.deepEqual([missing.isError, JSON.parse(missing.content[0].text.replace(/^[^{]*/, ''))], [true, TYPED])
  const { isError, content, _meta } = await model.call('remote:typed', { count: 'many' })
  assert.deepEqual([isError, content, _meta['rollcall/input_schema']], [true, [], TYPED])
  assert.match(await model.text('remote:typed', {}), /^validation_failed: .*missing "count"/)
})

test('find_tools leaves out a tool that is only for the user interface of its server', async () => {
  for (const query of ['', 'refresh the widget']) {
    const found = (await model.use('find_tools', { query, service: 'remote', limit: 50 })).content[0].text
    assert.doesNotMatch(found, /:widget/)
    if (query === '') assert.match(found, /:about/)
  }
})

test('the tools are not listed before each call', async () => {
  remote.seen.length = 0
  for (let calls = 0; calls < 20; calls++) await model.text('remote:about')
  assert.ok(remote.seen.filter((method) => method === 'tools/list').length < 10, remote.seen.join())
})
