/** Which kind of token `token mint` creates, and which `token list` shows. Only node a has the cluster key. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { loadConfig, parseInvitation, startNode } from '@rollcall/node'
import { Desk } from '../../packages/command/cli/test/command.ts'
import { until } from '../e2e/support/wait.ts'
import { ask } from './ask.ts'

const desk = new Desk(mkdtempSync(join(tmpdir(), 'rollcall-token-kinds-')))
const nodes = []
after(async () => {
  await Promise.all(nodes.map((node) => node.stop()))
  await desk.clear()
})

const start = async (name: string, options = {}) => {
  const data = desk.path(name)
  const addresses = { http: '127.0.0.1:0', mesh: '/ip4/127.0.0.1/tcp/0/ws' }
  const loaded = loadConfig({ name, data, ...addresses, set: ['log.level=error'] }, {})
  const node = await startNode(loaded.ok ? loaded.config : assert.fail(loaded.problems.join('\n')), options)
  nodes.push(node)
  await until(60_000, `${name} ready`, async () => node.registry.cluster.readiness().ready)
  return { data, url: node.url, mesh: node.meshAddresses[0] }
}

const done = async (line: string, environment = {}) => {
  const ended = await desk.call(line.split(' '), environment)
  assert.equal(ended.code, 0, ended.stderr)
  return { text: ended.stdout.trim(), stderr: ended.stderr }
}
const json = async (line: string, environment = {}) => JSON.parse((await done(`${line} --json`, environment)).text)

const accepts = async ({ url }, token: string): Promise<boolean> =>
  (await ask(`${url}/metrics`, { headers: { authorization: `Bearer ${token}` } })).status === 200

const a = await start('a')
const invitation = await done(`cluster invite --data ${a.data} --registry ${a.url} --address ${a.mesh} -q`)
const b = await start('b', { invitation: parseInvitation(invitation.text).value })

test('with the cluster key, token mint creates an admin token that all nodes accept, and says so', async () => {
  const { text: token, stderr } = await done(`token mint --data ${a.data}`)
  assert.match(stderr, /^the token \w+ with the scope admin works at all nodes until it is revoked/)
  await until(10_000, 'the token at the other node', () => accepts(b, token))
  assert.equal(existsSync(join(a.data, 'admin-tokens')), false)

  const { id } = await json(`token mint --scope read --data ${a.data}`)
  await done(`token revoke ${id} --data ${a.data}`)
})

test('with a parent, token mint creates a token of the cluster also on a node without the key', async () => {
  const parent = await json(`token mint --scope admin,mint --data ${a.data}`)
  await until(10_000, 'the parent at the other node', () => accepts(b, parent.token))
  const child = await json('token mint --scope read', { ROLLCALL_TOKEN: parent.token, ROLLCALL_NODE_DATA_DIR: b.data })
  assert.deepEqual([child.parent, child.scopes], [parent.id, ['read']])
})

test('without the key, token mint creates a token of that node, and says so in one line also with --quiet', async () => {
  const { token: noParent } = await json(`token mint --data ${a.data}`)
  for (const [options, environment] of [
    [`--data ${b.data}`, {}],
    ['--scope read', { ROLLCALL_NODE_DATA_DIR: b.data, ROLLCALL_ADMIN_TOKEN: noParent }],
  ] as const) {
    const { text: token, stderr } = await done(`token mint -q ${options}`, environment)
    assert.match(
      stderr,
      /^.*no valid cluster key, so the token .* works only at the node that reads .*admin-tokens.*\n$/,
    )
    assert.deepEqual([await accepts(a, token), await accepts(b, token)], [false, true])
  }
})

test('token mint does not fall back with --cluster, for rights that need the key, or in a folder without a node', async () => {
  mkdirSync(desk.path('empty'))
  for (const options of [
    `--cluster --data ${b.data}`,
    `--scope search --data ${b.data}`,
    `--expires 1h --data ${b.data}`,
    `--data ${desk.path('empty')}`,
  ]) {
    const { code, stdout, stderr } = await desk.call(['token', 'mint', ...options.split(' ')])
    assert.deepEqual([code, stdout], [2, ''], options)
    assert.match(stderr, /no cluster key at/)
  }
})

test('with --file, token mint creates a token of a single node although the key is there', async () => {
  const line = `token mint --data ${a.data} --file ${join(a.data, 'admin-tokens')}`
  const { text: token, stderr } = await done(line)
  assert.match(stderr, /^the token \w+ with the scope admin works only at the node that reads .*\n$/)
  assert.deepEqual([await accepts(a, token), await accepts(b, token)], [true, false])
  assert.match((await desk.call([...line.split(' '), '--expires', '1h'])).stderr, /leave out --file/)
})

test('token list shows the tokens of the cluster, and then those of the node', async () => {
  const file = join(a.data, 'admin-tokens')
  await done(`token mint --data ${a.data} --note everywhere`)
  await done(`token mint --file ${file} --note here`)
  const ofCluster = await json(`token list --cluster --data ${a.data}`)
  const ofNode = await json(`token list --file ${file}`)
  assert.deepEqual(await json(`token list --data ${a.data}`), [...ofCluster, ...ofNode])
  assert.match(
    (await done(`token list --data ${a.data}`)).text,
    /everywhere\n.*\nonly at the node that reads .* here$/s,
  )
})

test("without the key, token list shows the node's tokens, and those of the cluster only to an admin", async () => {
  const { token } = await json(`token mint --data ${a.data} --note on-call`)
  await until(10_000, 'the token at the other node', () => accepts(b, token))
  await done(`token mint --data ${b.data} --note pager`)
  const line = `token list --data ${b.data}`
  assert.match((await done(line, { ROLLCALL_ADMIN_TOKEN: token })).text, /on-call.*pager/s)
  for (const environment of [{}, { ROLLCALL_ADMIN_TOKEN: 'rcc_unknown' }]) {
    const { text, stderr } = await done(line, environment)
    assert.match(text, /^only at the node that reads .*pager/s)
    assert.match(stderr, /the cluster's tokens are not listed/)
  }
})

test('token revoke looks a note up at the node of the data directory', async () => {
  const { id } = await json(`token mint --data ${a.data} --note laptop`)
  const { stderr } = await desk.call(['token', 'revoke', 'laptop', '--data', a.data])
  assert.match(stderr, new RegExp(`is a note, and nothing was revoked.*${id}`))
})
